/** A PATH entry that cannot be searched does not change how a missing program is treated. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { spawnCommand } from '../../../src/base/machine/spawn-command.js'
import { checkKubectl } from '../../../src/cli/doctor/kubectl.js'
import { runEngine } from '../../../src/cli/local-clusters/container-engine.js'
import { buildKustomization } from '../../../src/cluster/threads/handle/drivers/kustomize.js'
import { renderChart } from '../../../src/finders/hunt/drivers/operator/helm.js'
import { startProcess } from '../../../src/finders/hunt/drivers/process.js'

// Root may search any folder.
if (process.getuid?.() === 0) process.setuid(65_534)

for (const obstacle of ['an unreadable folder', 'a file'])
  t.test(`with a last PATH entry that is ${obstacle}`, { skip: process.platform === 'win32' && 'Windows has no file modes' }, async (t) => {
    const dir = mkdtempSync(join(process.getuid() === 65_534 ? '/tmp' : tmpdir(), 'troupe-path-'))
    const entry = join(dir, 'entry')
    if (obstacle === 'a file') writeFileSync(entry, '')
    else mkdirSync(entry, { mode: 0 })
    t.teardown(() => {
      chmodSync(entry, 0o700)
      rmSync(dir, { recursive: true })
    })
    process.env.PATH = `${dir}:${entry}`
    const build = () => buildKustomization(join(dir, 'kustomization.yaml'), 1)
    await t.rejects(build(), { code: 'FileUnusable', message: /neither kustomize nor kubectl/ })
    await t.rejects(runEngine('podman', ['info']), /it is not installed/)
    await t.rejects(renderChart({ chart: 'x' }, '1.36.0', []), { code: 'FileUnusable', message: /helm is not on the PATH/ })
    t.match(await checkKubectl(), { message: 'it is not on the PATH' })
    if (obstacle === 'a file') await t.rejects(spawnCommand('make', [], {}), { code: 'CommandFailed', message: /make is not on the PATH/ })
    t.match(await startProcess(['operator'], { env: {}, onOutput() {} }).exit, { message: /operator is not on the PATH/ })

    writeFileSync(join(dir, 'kubectl'), '#!/bin/sh\necho "$1"', { mode: 0o755 })
    t.equal(await build(), 'kustomize\n', 'the next program is tried')
    writeFileSync(join(dir, 'podman'), '', { mode: 0o644 })
    await t.rejects(runEngine('podman', ['info']), /EACCES/, 'a program that is not executable is not called missing')
  })

/** Runs a file of linux-guest/ on stock Debian, in a project that has installed the packed tarball. */
import { cpSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createRepository, packAndInstall, root, scratch } from '../package/projects.js'
import { guestResults } from './linux-results.js'
import { noQemu, runInGuest } from './qemu.js'

interface Job {
  readonly user: 'root' | 'dev'
  /** For `troupe up`. */
  readonly flags: string
  /** Adds files to the project, and returns shell commands for root to run there first. */
  prepare?(project: string): Promise<string>
}

const timeoutMs = 3_500_000

export function testOnDebian(file: string, { user, flags, prepare }: Job): void {
  t.setTimeout(timeoutMs)
  t.test(file, { skip: noQemu, timeout: timeoutMs }, async (t) => {
    // Earlier than tap's timeout, so that the output of a guest that hangs is reported.
    const signal = AbortSignal.timeout(timeoutMs - 10_000)
    const project = join(scratch, 'job')
    renameSync(await packAndInstall(process.execPath, await createRepository()), project)
    cpSync(join(root, 'test/platforms/linux-guest'), project, { recursive: true })
    cpSync(process.execPath, join(project, 'node_modules/.bin/node'))
    const session = `cd /job; export PATH=/job/node_modules/.bin:$PATH TROUPE_REGISTRY_MIRRORS="*=off"
      troupe up --nodes 2 --replicas 1 --spares 0 --start-timeout 10m ${flags} -- node --test-reporter=tap ${file}`
    // su opens a login session, to which systemd delegates control groups.
    writeFileSync(join(project, 'run'), `cd /job; uname -sr\n${(await prepare?.(project)) ?? ''}\nsu --login ${user} -c '${session}'\n`)
    const run = await runInGuest(project, signal)
    t.comment(run.output)
    for (const { name, ok, details } of guestResults(run)) t.ok(ok, name, { state: details })
  })
}

/** `troupe up --in` as on a Mac or Windows: the command is the client of a service, and koffi's Linux build is not installed. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { until } from '../../support/cluster.js'
import { imageArchive } from '../../support/images.js'
import { shellFor } from '../../support/kubectl.js'
import { enterPodman, importBaseImage, podman, servePodman } from '../../support/podman.js'
import { startTroupe, troupe } from '../../support/troupe.js'

const scratch = await enterPodman()
t.setTimeout(900_000)
const file = (name: string): string => join(scratch, name)
await importBaseImage('localhost/base')
const service = await servePodman(file('podman.sock'))

const installed = fileURLToPath(new URL(`../../../../node_modules/@koromix/koffi-linux-${process.arch}`, import.meta.url))
const manifest = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
const tarball = execFileSync('tar', ['-czf-', '-C', installed, '--transform=s/^[.]/package/', '.'], { maxBuffer: 1 << 26 })
execFileSync('mount', ['-t', 'tmpfs', 'none', installed])

let isRegistryUp = false
const registry = createServer(({ url }, response) => {
  const dist = { tarball: `${env.npm_config_registry}/a.tgz`, shasum: createHash('sha1').update(tarball).digest('hex') }
  const versions = { [manifest.version]: { ...manifest, dist } }
  if (isRegistryUp) response.end(url === '/a.tgz' ? tarball : JSON.stringify({ name: manifest.name, versions }))
  else response.writeHead(503).end()
})
await once(registry.listen(0, '127.0.0.1').unref(), 'listening')

const env = {
  XDG_DATA_HOME: file('data'),
  TROUPE_STATE_DIR: file('state'),
  TROUPE_REGISTRY_MIRRORS: '*=off',
  TMPDIR: file('tmp'),
  PATH: `${file('bin')}:${process.env.PATH}`,
  DOCKER_CONFIG: file('docker'),
  npm_config_registry: `http://127.0.0.1:${registry.address().port}`,
  npm_config_cache: file('npm'),
  npm_config_noproxy: '127.0.0.1',
}
for (const name of ['bin', 'tmp']) mkdirSync(file(name))
const wrap = (name: string, command: string) => writeFileSync(file(`bin/${name}`), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 })
wrap('podman', `${findTool('podman')} --remote --url ${service}`)
// A snap has a temporary directory of its own.
const confined = `unshare -m sh -c 'mount -t tmpfs none "$TMPDIR" && cd "$PWD" && exec "$@"' sh`
wrap('docker', `${confined} ${findTool('docker')} --host ${service}`)
const small = ['--base-image', 'localhost/base', '--replicas=1']

const skip = !findTool('docker') && !process.env.TROUPE_REQUIRE_TOOLS && 'docker is missing: apt-get install docker.io'
t.test("a confined Docker client starts a cluster, despite a foreign default platform and without npm's registry", { skip }, async (t) => {
  // Podman's service has no BuildKit.
  const docker = { ...env, DOCKER_BUILDKIT: '0', DOCKER_DEFAULT_PLATFORM: 'linux/s390x' }
  const { code, stderr } = await troupe(['up', '--in', 'docker', ...small, '--nodes=0', '--', 'sh', '-c', 'exit 42'], docker)
  t.equal(code, 42, 'the command ran', { stderr })
  t.match(stderr, /Warning: cannot download @koromix\/koffi-linux-.*E503/)
})

t.test("Podman's remote client starts a cluster, in which I/O, clock and delay faults act", async (t) => {
  isRegistryUp = true
  const up = startTroupe(['up', '--in', 'podman', ...small, '--nodes=1', '--kubeconfig', file('kubeconfig')], env)
  await until('the banner', () => up.stdout().includes('API server') || up.child.exitCode !== null, 400_000)
  if (!t.equal(up.child.exitCode, null, 'it started', { stderr: up.stderr() })) return
  t.notMatch(up.stderr(), /cannot download/)
  t.match(await troupe(['image', 'import', await imageArchive('busybox')], env), { code: 0 })
  const kubectl = shellFor(file('kubeconfig'))
  for (const name of ['app', 'peer']) await kubectl.ok(`run ${name} --image busybox -- sleep 9999`)
  await kubectl.ok('wait --for condition=Ready pod/app pod/peer --timeout 200s')
  const peer = JSON.parse(await kubectl.ok('get pod peer -o json')).status.podIP
  const sh = (script: string) => kubectl.ok('exec -i app -- sh', `${script} 2>&1; true`)
  const years = async () => Number(await sh('date +%Y')) - new Date().getFullYear()
  const faults = [
    [{ type: 'pod-traffic', delay: { latency: '1s' } }, async () => /time=\d{4}/.test(await sh(`ping -c1 ${peer}`))],
    [{ type: 'pod-disk-full', volumePath: '/tmp' }, async () => /No space left/.test(await sh('mktemp'))],
    [{ type: 'pod-clock-skew', timeOffset: '30000h' }, async () => (await years()) >= 3],
  ].slice(0, process.arch === 'x64' ? 3 : 1)
  const steps = faults.map(([fault]) => ({ fault: { ...fault, selector: { labelSelectors: { run: 'app' } } } }))
  writeFileSync(file('plan.json'), JSON.stringify({ name: 'native', duration: '10m', steps }))
  const run = startTroupe(['chaos', 'run', file('plan.json')], env)
  for (const [{ type }, hasActed] of faults) {
    await until(type, () => run.child.exitCode !== null || hasActed())
    t.equal(run.child.exitCode, null, `${type} acts`, { stderr: run.stderr() })
  }
  await kubectl.ok('delete pod app peer --force --grace-period 0')
  up.child.kill('SIGKILL')
  await until('the container to end with its process', () => podman('ps', '--all', '--quiet') === '')
  t.match(await troupe(['delete'], env), { code: 0 })
  t.equal(podman('volume', 'ls', '--quiet'), '')
})

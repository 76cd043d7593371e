/** How the build and the container follow what the engine reports about itself. */
import { buffer } from 'node:stream/consumers'
import t from 'tap'
import { parseEngineInfo } from '../../../src/cli/container/engine-info.js'
import { buildProxy } from '../../../src/cli/container/environment.js'
import { createArguments } from '../../../src/cli/container/launch.js'
import { readTar, writeTar } from '../../../src/kubernetes/images/drivers/tar.js'

const docker = (fields = {}, system = 'linux') => parseEngineInfo('docker', { OSType: 'linux', Architecture: 'aarch64', ...fields }, system)
const link = (address: string) => [{ address, family: 'IPv4', internal: address === '127.0.0.1' }]
const interfaces = () => ({ lo: link('127.0.0.1'), docker0: link('172.17.0.1'), eth0: link('192.0.2.7') })
const create = (info) => createArguments({ name: 'a', image: 'b', info }, interfaces).join(' ')
const proxy = (info) => buildProxy(info, { HTTPS_PROXY: 'http://localhost:3128' })

t.test("the platform is the engine's, and must be Linux", async (t) => {
  t.match(docker(), { platform: 'linux/arm64', isPodman: false })
  const podman = parseEngineInfo('docker', { host: { os: 'linux', arch: 'amd64', serviceIsRemote: true } }, 'darwin')
  t.match(podman, { platform: 'linux/amd64', isPodman: true, isRemotePodman: true })
  t.throws(() => docker({ OSType: 'windows' }, 'win32'), /Switch it to Linux containers/)
  t.throws(() => parseEngineInfo('docker', undefined, 'linux'), /does not report/)
})

t.test("only a Docker that remaps users is asked for the host's user namespace", async (t) => {
  t.match(create(docker({ SecurityOptions: ['name=seccomp,profile=builtin', 'name=userns'] })), '--userns=host')
  t.notMatch(create(docker()), '--userns')
})

t.test('the route to the host depends on where the engine runs', async (t) => {
  t.match(create(docker()), 'host.docker.internal:host-gateway')
  t.notMatch(create(docker()), 'TROUPE_VIRTUAL_ENGINE')
  t.match(create(docker({ OperatingSystem: 'Docker Desktop' })), '--env TROUPE_VIRTUAL_ENGINE=1')
  const rootless = docker({ SecurityOptions: ['name=rootless'] })
  t.match(create(rootless), 'host.docker.internal:192.0.2.7')
  t.match(proxy(rootless), { env: { HTTPS_PROXY: 'http://10.0.2.2:3128' }, advice: /DISABLE_HOST_LOOPBACK=false/ })
  t.same(buildProxy(rootless, {}), { args: [], env: {} })
  for (const virtual of [docker({}, 'darwin'), docker({ OperatingSystem: 'Docker Desktop' })]) {
    t.notMatch(create(virtual), '--add-host')
    t.same(proxy(virtual), { args: ['--build-arg', 'HTTPS_PROXY'], env: { HTTPS_PROXY: 'http://host.docker.internal:3128/' } })
  }
})

t.test("Docker's tar stream has every file, and fails if one changes its size", async (t) => {
  const sizes = { empty: 0, [`${'é'.repeat(120)}/long`]: 3, large: 1 << 20 }
  const files = Object.entries(sizes).map(([name, size]) => ({ name, size, content: size ? [Buffer.alloc(size)] : [] }))
  const read = {}
  await readTar(writeTar(files), async ({ name }, content) => (read[name] = (await buffer(content)).length))
  t.same(Object.values(read), Object.values(sizes))
  await t.rejects(buffer(writeTar([{ name: 'a', size: 2, content: [Buffer.alloc(1)] }])), /Size mismatch/)
})

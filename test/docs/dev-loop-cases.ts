/** Run by dev-loop.test.ts as an ordinary user. Podman serves the Docker API. */
import { existsSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { until } from '../support/cluster.js'
import { docExamples } from '../support/doc-examples.js'

const socket = join(homedir(), 'podman.sock')
const { block, dir, sh } = docExamples(t, 'docs/guides/dev-loop.md', {
  TROUPE_REGISTRY_MIRRORS: '*=off',
  DOCKER_HOST: `unix://${socket}`,
  DOCKER_BUILDKIT: '0',
  TILT_DISABLE_ANALYTICS: '1',
})
const write = (name: string, text: string) => writeFileSync(join(dir, 'app', name), text, { mode: 0o755 })

/** Builds and deploys an image with the given version, and returns the version that the pod runs. */
async function deploy(tiltfile: string, version: string): Promise<string> {
  write('Tiltfile', `version_settings(check_updates=False)\n${tiltfile}`)
  write('version', version)
  await sh('cd app; PATH="$(troupe kind):$PATH" tilt ci --timeout 2m')
  const { stdout } = await sh('kubectl exec deployment/my-app -- /busybox cat /version')
  await sh('kubectl delete deployment my-app --cascade=foreground')
  return stdout
}

await sh(
  `env -u XDG_DATA_HOME HOME=${homedir()} setsid -f podman --storage-driver vfs system service --time 0 $DOCKER_HOST >podman.log 2>&1`,
)
await until('Podman listens', () => existsSync(socket))
await sh('mkdir -p app; cp "$(command -v busybox)" app')
write('Dockerfile', 'FROM scratch\nCOPY busybox version /\nSTOPSIGNAL SIGKILL\nCMD ["/busybox", "httpd", "-f", "-p", "8080"]\n')
await sh('kubectl create deployment my-app --image=my-app --dry-run=client -o yaml >app/k8s.yaml')

await t.test('Tilt imports its image', async (t) => {
  t.teardown(() => sh('troupe delete'))
  await sh(block('Start a cluster', 'sh'))
  t.equal(await deploy(block('Tilt', 'python'), 'imported'), 'imported')
})

await t.test('a Tiltfile that was written for kind works unchanged', async (t) => {
  t.teardown(() => sh('troupe delete --name kind'))
  await sh(block('Keep a project that was set up for kind', 'sh'))
  t.equal(await deploy("docker_build('my-app', '.')\nk8s_yaml('k8s.yaml')\n", 'loaded'), 'loaded')
})

/**
 * A CSI node driver with its own registrar, run in a privileged pod. Volumes are directories in /data, bound by real mounts. It appends
 * each call to /data/calls, and fails a method while the file /data/fail-METHOD exists.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { promisify } from 'node:util'
import { Server, ServerCredentials, status } from '@grpc/grpc-js'
import { nodeCapabilities, nodeService, registrationService } from '../../src/kubernetes/node/kubelet/csi/messages.js'
import { decoderOf, encoderOf } from '../../src/kubernetes/node/runtime/drivers/grpc.js'

const endpoint = '/var/lib/kubelet/plugins/test.sock'
const registrar = '/var/lib/kubelet/plugins_registry/test.sock'
const isMounted = (path) => readFileSync('/proc/mounts', 'utf8').includes(` ${path} `)
const unmount = (path) => void (isMounted(path) && execFileSync('umount', [path]))

function bind(source, target) {
  for (const path of [source, target]) mkdirSync(path, { recursive: true })
  if (!isMounted(target)) execFileSync('mount', ['--bind', source, target])
}

/** Major number 240 is reserved for local use, so the node leads to no real device. */
const makeDevice = (path) => void (existsSync(path) || execFileSync('mknod', [path, 'b', '240', '7']))

const handlers = {
  GetInfo: () => ({ type: 'CSIPlugin', name: 'csi.test', endpoint, versions: ['1.0.0'] }),
  NodeGetInfo: () => ({
    nodeId: 'id-1',
    maxVolumes: existsSync('/data/limit') ? Number(readFileSync('/data/limit', 'utf8')) : 7,
    topology: { segments: { 'csi.test/rack': 'r1' } },
  }),
  NodeGetCapabilities: () => ({ capabilities: [nodeCapabilities.stage, nodeCapabilities.expand].map((type) => ({ rpc: { type } })) }),
  NodeStageVolume: ({ volumeId, stagingPath }) => bind(`/data/${volumeId}`, stagingPath),
  NodePublishVolume: ({ volumeId, stagingPath, targetPath, capability }) =>
    capability.block ? makeDevice(targetPath) : bind(stagingPath || `/data/${volumeId}`, targetPath),
  NodeUnpublishVolume: ({ targetPath }) => unmount(targetPath),
  NodeUnstageVolume: ({ stagingPath }) => unmount(stagingPath),
}

async function serve(socket, { name, methods }) {
  const server = new Server()
  for (const [method, [sent, received]] of Object.entries(methods)) {
    const handle = ({ request }, respond) => {
      const failed = existsSync(`/data/fail-${method}`)
      const response = failed || (handlers[method]?.(request) ?? {})
      appendFileSync('/data/calls', `${JSON.stringify({ method, failed, ...request })}\n`)
      respond(failed ? { code: status.INTERNAL, details: 'planted failure' } : null, response)
    }
    server.register(`/${name}/${method}`, handle, encoderOf(received), decoderOf(sent), 'unary')
  }
  rmSync(socket, { force: true })
  await promisify(server.bindAsync).call(server, `unix:${socket}`, ServerCredentials.createInsecure())
}

await serve(endpoint, nodeService)
await serve(registrar, registrationService)
process.on('SIGTERM', () => {
  rmSync(registrar)
  process.exit(0)
})

/** Checks a --container-runtime-endpoint without loading gRPC. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { CodedError } from '../../../../../base/errors.js'

const causes: Readonly<Record<string, string>> = {
  ENOENT: 'the socket does not exist. Start containerd, or set --container-runtime-endpoint',
  ECONNREFUSED: 'nothing listens on the socket. Start the container runtime',
  EACCES: 'permission denied. The cri runtime needs root',
}

/** The path of the endpoint's socket, once it has accepted a connection. Rejects with RuntimeDown. */
export async function criSocketOf(endpoint = 'unix:///run/containerd/containerd.sock'): Promise<string> {
  const refusal = (cause: string) => new CodedError('RuntimeDown', `Cannot use the container runtime at ${endpoint}: ${cause}.`)
  const path = endpoint.replace(/^unix:\/\//, '')
  if (!path.startsWith('/')) throw refusal('the endpoint must have the form unix:///path/to/socket')
  const socket = connect(path)
  await once(socket, 'connect').catch(({ code, message }) => Promise.reject(refusal(causes[code] ?? message)))
  socket.destroy()
  if (process.platform !== 'linux' || process.getuid?.() !== 0) throw refusal('the cri runtime needs root on Linux')
  return path
}

/** Commands in containers. Interactive sessions and port-forward are served by the runtime's own streaming server. */
import { CodedError, codeOf } from '../../../../../base/errors.js'
import type { ExecResult, StreamingRequest } from '../../runtime.js'
import { requestTimeoutMs, rpcErrorText } from '../grpc.js'
import type { CriConnection } from './connection.js'

/** Waits while the runtime is down, so that its restart fails no probe. CRI's timeouts are whole seconds. */
export async function execSync(cri: CriConnection, id: string, command: readonly string[], timeoutMs: number): Promise<ExecResult> {
  const deadlineMs = timeoutMs ? timeoutMs + requestTimeoutMs : Number.POSITIVE_INFINITY
  try {
    const result = await cri.persist(() => cri.call('ExecSync', { id, command, timeout: Math.ceil(timeoutMs / 1000) }, deadlineMs))
    return { ...result, timedOut: false }
  } catch (error) {
    if (codeOf(error) !== 'DeadlineExceeded') throw new CodedError(codeOf(error) ?? 'Unknown', rpcErrorText(error))
    return { code: 137, stdout: new Uint8Array(), stderr: new Uint8Array(), timedOut: true }
  }
}

export async function streamingUrl(cri: CriConnection, request: StreamingRequest): Promise<string> {
  if (request.type === 'portForward') return (await cri.call('PortForward', request)).url
  return (await cri.call(request.type === 'exec' ? 'Exec' : 'Attach', { ...request, stderr: request.stderr && !request.tty })).url
}

/** A cri node is reached only over HTTPS, and that server uses streamingUrl(). */
export async function refuseSession(): Promise<never> {
  throw new CodedError('NotSupported', "The cri runtime serves exec, attach and port-forward only through the kubelet's HTTPS API")
}

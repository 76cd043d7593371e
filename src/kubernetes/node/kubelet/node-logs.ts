/** The kubelet's /logs/ tree. Upstream serves /var/log; nodes here share a machine, so it has only pods/, with each container's latest run. */
import { joinBytes } from '../../../base/bytes.js'
import type { KubeletParts } from './parts.js'
import { logPath } from './pod-actions.js'
import type { PodState } from './pod-state.js'
import type { NodeAnswer } from './protocol.js'

const fileBytesMax = 4 * 1024 * 1024

const plain = (status: number, body: string): NodeAnswer => ({ status, contentType: 'text/plain; charset=utf-8', body })

/** `path` is only compared with the known logs; it never reaches the file system. */
export async function nodeLogs(parts: KubeletParts, pods: readonly PodState[], path: string): Promise<NodeAnswer> {
  const files = pods.flatMap((state) =>
    state.containers.flatMap(({ name, id, phase, restartCount }) => {
      const attempt = phase === 'waiting' ? restartCount - 1 : restartCount
      return attempt >= 0 && (id || restartCount) ? [logPath(parts, state, name, attempt)] : []
    }),
  )
  const byPath = new Map(files.map((file) => [`/logs/pods/${file.split('/').slice(-3).join('/')}`, file]))
  const file = byPath.get(path)
  if (file) return readFile(parts, file)
  const below = ['/logs/pods/', ...byPath.keys()].filter((each) => each.startsWith(path))
  if (!path.endsWith('/') || !below.length) return plain(404, '404 page not found\n')
  const names = new Set(below.flatMap((each) => /^[^/]+\/?/.exec(each.slice(path.length)) ?? []).map(encodeURI))
  const links = [...names].sort().map((name) => `<a href="${name}">${name}</a>\n`)
  return { status: 200, contentType: 'text/html; charset=utf-8', body: `<pre>\n${links.join('')}</pre>\n` }
}

async function readFile({ runtime, context }: KubeletParts, file: string): Promise<NodeAnswer> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of runtime.readLog(file, { follow: false, finished: () => true, signal: context.signal })) {
    size += chunk.length
    if (size > fileBytesMax) return plain(413, 'The log is larger than 4 MiB; read it with kubectl logs\n')
    chunks.push(chunk)
  }
  return plain(200, new TextDecoder().decode(joinBytes(chunks)))
}

/** The HTTP/2 version of client.ts. As with Kubernetes' own clients, many requests and watches share one connection. */
import { once } from 'node:events'
import { connect } from 'node:http2'
import { type Access, type Connection, EventNames, open } from './client.js'

const windowBytes = 2 ** 30

export async function connectHttp2(access: Access): Promise<Connection> {
  const socket = await open(access, ['h2'])
  const session = connect(access.server, {
    createConnection: () => socket,
    settings: { initialWindowSize: windowBytes },
    maxSessionMemory: 4096,
  })
  await once(session, 'remoteSettings')
  session.setLocalWindowSize(windowBytes)
  // Each request reports the failure itself.
  session.on('error', () => {})
  const request = (method: string, path: string, body?: unknown) => {
    const headers = { ':method': method, ':path': path, accept: 'application/json' }
    if (body === undefined) return session.request(headers, { endStream: true })
    return session.request({ ...headers, 'content-type': 'application/json' }, { endStream: false }).end(JSON.stringify(body))
  }
  return {
    send: (method, path, body) =>
      new Promise((resolve, reject) => {
        const chunks: Buffer[] = []
        let status = 0
        request(method, path, body)
          .on('response', (headers) => {
            status = Number(headers[':status'])
          })
          .on('data', (chunk: Buffer) => chunks.push(chunk))
          .on('error', reject)
          .on('close', () => {
            if (status === 0) return reject(new Error(`Cannot ${method} ${path}: the connection broke`))
            resolve({
              status,
              get body() {
                return Buffer.concat(chunks)
              },
            })
          })
      }),
    async watch(path, onEvent) {
      const names = new EventNames(onEvent)
      const stream = request('GET', path).on('error', () => {})
      const [{ ':status': status }] = await once(stream, 'response')
      if (status !== 200) throw new Error(`Cannot watch ${path}: status ${status}`)
      stream.on('data', (chunk: Buffer) => names.take(chunk))
    },
    close: () => session.destroy(),
  }
}

/** HTTP agents that trust exactly the servers that a Kubernetes component trusts. */
import { once } from 'node:events'
import { Agent, type ClientRequestArgs } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import { isIP, type Socket } from 'node:net'
import { connect, createSecureContext, type SecureContext } from 'node:tls'
import { asNewConnection } from '../../new-connection.js'
import type { Certificate } from '../parse/certificate.js'

/** Certificates and keys are in PEM. */
export interface TlsClientOptions {
  /** The system's CAs by default. */
  readonly ca?: string | undefined
  readonly certificate?: string | undefined
  readonly key?: string | undefined
  /** The name to verify, instead of the request's. */
  readonly serverName?: string | undefined
  readonly insecure?: boolean | undefined
}

/** Opens a TCP connection. */
export type Dial = (address: { readonly host: string; readonly port: number }) => Promise<Socket>

/** client-go's TLSHandshakeTimeout. */
const handshakeTimeoutMs = 10_000

/** A request receives its socket only once `open` has resolved. */
function withConnector(agent: Agent, open: (target: { host: string; port: number }, serverName?: string) => Promise<Socket>): Agent {
  return Object.assign(agent, {
    createConnection(
      { host, port, servername }: ClientRequestArgs & { servername?: string },
      done: (error: Error | null, socket?: Socket) => void,
    ): void {
      open({ host: host ?? '', port: Number(port) }, servername).then((socket) => done(null, asNewConnection(socket)), done)
    },
  })
}

export const createPlainAgent = (dial: Dial): Agent => withConnector(new Agent({ keepAlive: true }), (target) => dial(target))

/** A keep-alive pool. No byte of a request is sent before its server has been verified. */
export function createTlsAgent({ ca, certificate: cert, key, serverName, insecure }: TlsClientOptions, dial: Dial): Agent {
  let roots: readonly Certificate[] | undefined
  let secureContext: SecureContext | undefined
  return withConnector(new HttpsAgent({ keepAlive: true }), async (target, requestedName) => {
    // Most clusters never call out, so the verifier is not part of the start.
    const { parseRoots, verifyServer } = await import('./verify.js')
    roots ??= insecure ? [] : parseRoots(ca || (await systemBundle()))
    secureContext ??= createSecureContext({ ca: [], ...(cert ? { cert } : {}), ...(key ? { key } : {}) })
    const host = serverName || requestedName || target.host
    const socket = await dial(target)
    const secure = connect({ socket, secureContext, rejectUnauthorized: false, ...(isIP(host) ? {} : { servername: host }) }).on(
      'error',
      () => {},
    )
    const timer = setTimeout(() => secure.destroy(new Error('net/http: TLS handshake timeout')), handshakeTimeoutMs)
    try {
      await once(secure, 'secureConnect')
      if (!insecure) verifyServer(secure, host, roots)
      return secure
    } catch (error) {
      secure.destroy()
      throw error
    } finally {
      clearTimeout(timer)
    }
  })
}

async function systemBundle(): Promise<string> {
  const { trustedCertificates } = await import('./system-roots.js')
  return (await trustedCertificates(process.env)).join('\n')
}

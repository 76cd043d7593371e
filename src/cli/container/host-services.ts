/** What the container may ask of the host: registry credentials, and connections to chosen ports of its loopback. */
import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import { savedCredentials } from '../../kubernetes/images/drivers/docker-config.js'
import type { Tunnel } from './tunnel.js'

const registryLengthMax = 1024

export function serveHost(tunnel: Tunnel, ports: readonly number[]): void {
  tunnel.accept('credentials', () => Duplex.from(credentialHelper))
  // A server that was told to listen on "localhost" may have only one of 127.0.0.1 and ::1.
  for (const port of ports)
    tunnel.accept(String(port), () => connect({ host: 'localhost', port, autoSelectFamily: true, allowHalfOpen: true, noDelay: true }))
}

/** The `get` command of a Docker credential helper. The host's own helpers, such as Docker Desktop's, cannot run in the container. */
async function* credentialHelper(input: AsyncIterable<Buffer>): AsyncGenerator<string> {
  let server = ''
  for await (const chunk of input) server = `${server}${chunk}`.slice(0, registryLengthMax)
  const registry = server === 'https://index.docker.io/v1/' ? 'docker.io' : server
  const { credentials, problem } = await savedCredentials(registry, '', process.env, new AbortController().signal)
  const [{ username, password, identityToken } = {}] = credentials
  if (problem && credentials.length === 0) process.stderr.write(`Warning: no login for ${registry}: ${problem}\n`)
  yield JSON.stringify(identityToken ? { Username: '<token>', Secret: identityToken } : { Username: username, Secret: password })
}

/** Checks the proxy and CA settings, and that a registry responds through the client that pulls use. No credential is sent or printed. */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Check } from '../../cluster/threads/drivers/runtime-checks.js'
import { shellImage } from '../../kubernetes/images/advice.js'
import { proxyFor } from '../../kubernetes/images/drivers/connections.js'
import { type Endpoint, endpointsFor } from '../../kubernetes/images/drivers/endpoints.js'
import { errnoOf } from '../../kubernetes/images/drivers/files.js'
import { HttpClient, isUntrusted, lacksTls, needsClientCertificate, type Response } from '../../kubernetes/images/drivers/http.js'
import { readSettings, type Settings } from '../../kubernetes/images/drivers/settings.js'
import { canonicalRegistry } from '../../kubernetes/images/reference.js'

const offline = `Without a registry, use "troupe image import" or the image ${shellImage}`

/** Throws 'InvalidOption'. */
export function registryOf(text: string): string {
  if (/^[^/@?#\s]+$/.test(text) && URL.canParse(`https://${text}`)) return canonicalRegistry(text)
  throw new CodedError('InvalidOption', '--registry must be a host name with an optional port, such as ghcr.io or localhost:5000')
}

export async function checkRegistry(registry: string | undefined, timeoutMs: number, signal: AbortSignal): Promise<Check[]> {
  const name = 'registry'
  const checks = [checkProxy(), ...checkCaFiles()]
  let settings: Settings
  try {
    settings = readSettings({})
  } catch (error) {
    return [...checks, { name, status: 'failed', message: messageOf(error), fix: 'Correct or unset the TROUPE_ variable' }]
  }
  const skipped = (message: string): Check[] => [...checks, { name, status: 'skipped', message }]
  if (registry === undefined) return skipped('--no-registry was given')
  const endpoints = endpointsFor(registry, settings)
  if (endpoints.length === 0) return skipped(`TROUPE_REGISTRY_MIRRORS turns off pulls from ${registry}`)
  const results = await Promise.all(endpoints.map((endpoint) => checkEndpoint(endpoint, settings, timeoutMs, signal)))
  // A pull needs only one of them.
  const canPull = results.some(({ status }) => status === 'ok')
  return [...checks, ...results.map((check): Check => (canPull && check.status === 'failed' ? { ...check, status: 'warning' } : check))]
}

async function checkEndpoint({ url, isMirror }: Endpoint, settings: Settings, timeoutMs: number, signal: AbortSignal): Promise<Check> {
  const name = 'registry'
  const target = `${isMirror ? 'the mirror ' : ''}${url.host}`
  const failed = (message: string, fix: string): Check => ({ name, status: 'failed', message, fix: `${fix}\n${offline}` })
  const deadline = AbortSignal.timeout(Math.min(timeoutMs, 2 ** 31 - 1))
  let proxy: URL | undefined
  try {
    proxy = proxyFor(url, settings.env)
    const route = proxy ? ` through the proxy ${proxy.host}` : ''
    const { status, message } = await ping(new URL('/v2/', url), new HttpClient(settings, AbortSignal.any([signal, deadline])))
    message.destroy()
    const isPage = /html/.test(message.headers['content-type'] ?? '') && !message.headers['docker-distribution-api-version']
    if ((status === 200 && !isPage) || (status === 401 && message.headers['www-authenticate']))
      return { name, status: 'ok', message: `${target} responds${route}` }
    if (status === 407) return failed(`the proxy ${proxy?.host} wants a login`, 'Set HTTPS_PROXY=http://USER:PASSWORD@HOST:PORT')
    const problem = `${target} responded ${status === 200 ? 'with a web page' : status}${route}, which is not a registry's response`
    return failed(
      problem,
      'Check the address, log in to the network, or ask for the registry to be allowed; or set TROUPE_REGISTRY_MIRRORS',
    )
  } catch (error) {
    const message = deadline.aborted ? `${target} did not respond within ${timeoutMs / 1000} s` : messageOf(error)
    const { cause = error } = error as Error
    if (needsClientCertificate(cause)) return failed(message, "Get a client certificate from the registry's administrator")
    if (isUntrusted(cause)) return failed(message, 'Set NODE_EXTRA_CA_CERTS to a PEM file with the CA of the registry or the proxy')
    if (proxy) return failed(message, 'Check HTTPS_PROXY and HTTP_PROXY, or list the host in NO_PROXY')
    return failed(message, 'Behind a proxy, set HTTPS_PROXY=http://HOST:PORT. For a mirror, set TROUPE_REGISTRY_MIRRORS=REGISTRY=URL')
  }
}

/** The version check of the distribution API. As in a pull, an insecure registry may use plain HTTP. */
async function ping(url: URL, client: HttpClient): Promise<Response> {
  try {
    return await client.send({ url })
  } catch (error) {
    const { cause } = error as Error
    const isPlain = lacksTls(cause) || (errnoOf(cause) === 'ECONNREFUSED' && url.port === '')
    if (!isPlain || url.protocol !== 'https:' || !client.isInsecure(url)) throw error
    return client.send({ url: new URL(url.href.replace('https:', 'http:')) })
  }
}

function checkProxy(): Check {
  const name = 'proxy'
  const env = { ...process.env, NO_PROXY: '', no_proxy: '' }
  try {
    const [secure, plain] = ['https', 'http'].map((scheme) => proxyFor(new URL(`${scheme}://registry.example`), env))
    if (secure) return { name, status: 'ok', message: `HTTPS_PROXY is ${secure.origin}${secure.username && ', with a login'}` }
    const other = ['HTTP_PROXY', 'ALL_PROXY', 'npm_config_https_proxy'].find((one) => process.env[one] || process.env[one.toLowerCase()])
    if (!other) return { name, status: 'ok', message: 'none is set' }
    const fix = `Set HTTPS_PROXY too${plain ? `, as in HTTPS_PROXY="$${process.env['HTTP_PROXY'] ? 'HTTP_PROXY' : 'http_proxy'}"` : ''}`
    return { name, status: 'warning', message: `${other} is set, but pulls over HTTPS use only HTTPS_PROXY`, fix }
  } catch (error) {
    const fix = 'Use the form http://USER:PASSWORD@HOST:PORT, with special characters percent-encoded. SOCKS is not supported'
    return { name, status: 'failed', message: messageOf(error), fix }
  }
}

function checkCaFiles(): Check[] {
  const name = 'ca'
  const checks = ['NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE'].flatMap((variable): Check[] => {
    const path = process.env[variable]
    if (!path) return []
    try {
      const certificates = readFileSync(path, 'utf8').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
      if (certificates.length === 0) throw new Error(`${path} has no PEM certificate`)
      const valid = certificates.filter((pem) => Date.parse(new X509Certificate(pem).validTo) > Date.now())
      if (valid.length === 0) throw new Error(`every certificate in ${path} has expired`)
      return [{ name, status: 'ok', message: `${variable} has ${valid.length} valid certificate${valid.length > 1 ? 's' : ''}` }]
    } catch (error) {
      const fix = `Set ${variable} to a readable PEM file with a current CA. To convert DER: openssl x509 -inform der -in ca.cer -out ca.pem`
      return [{ name, status: 'warning', message: `${variable} is unusable: ${messageOf(error)}`, fix }]
    }
  })
  return checks.length > 0 ? checks : [{ name, status: 'ok', message: 'no CA file is set, so the default CAs apply' }]
}

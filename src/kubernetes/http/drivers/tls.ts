/** The listener's TLS settings: its default certificate, SNI certificates and ciphers. */
import { createPrivateKey } from 'node:crypto'
import { createSecureContext, DEFAULT_CIPHERS, type SecureContext, type TlsOptions } from 'node:tls'
import { clientAuthOptions } from '../../../base/pki/drivers/client-certificates.js'
import { sniPreferences } from '../../../base/pki/sni.js'
import type { ListenOptions, NamedCertificate } from '../listener.js'

export function tlsOptions(options: ListenOptions): TlsOptions {
  const shared: TlsOptions = {
    ...clientAuthOptions,
    // These are only named to the client, which picks its certificate by them.
    ca: [options.clientCa, ...(options.frontProxy ? [options.frontProxy.ca] : [])],
    minVersion: options.tlsMinVersion ?? 'TLSv1.2',
    ...(options.ciphers ? { ciphers: options.ciphers.join(':') } : {}),
  }
  const named = (options.namedCertificates ?? []).map((one) => ({
    ...one,
    context: createSecureContext({ ...shared, cert: one.certificate, key: one.key }),
  }))
  const own = { ...shared, cert: options.certificate, key: options.key }
  if (named.length === 0) return own
  const preferences = sniPreferences(createPrivateKey(options.key).asymmetricKeyType, shared.ciphers ?? DEFAULT_CIPHERS)
  return { ...own, ...preferences, SNICallback: (name, done) => done(null, contextFor(name, named)) }
}

/** An exact name takes precedence over a wildcard. Undefined selects the default certificate. */
function contextFor(name: string, named: readonly (NamedCertificate & { readonly context: SecureContext })[]): SecureContext | undefined {
  const wildcard = name.replace(/^[^.]+/, '*')
  const find = (wanted: string) => named.find(({ names }) => names.includes(wanted))?.context
  return find(name) ?? find(wildcard)
}

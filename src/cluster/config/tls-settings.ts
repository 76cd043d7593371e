/** Converts kube-apiserver's TLS flags: minimum version, cipher suites and SNI certificates. */

import { derOfPem } from '../../base/pki/der.js'
import { certificateOf } from '../../base/pki/parse/certificate.js'
import type { ApiServerSettings } from '../../kubernetes/apiserver/protocol.js'
import type { ReadFile } from '../../kubernetes/flags/document.js'
import type { KubeApiServerValues } from '../../kubernetes/flags/kube-apiserver.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import { cipherNames, tls13Ciphers } from '../../kubernetes/flags/tls-ciphers.js'
import { checkPem } from './credential-files.js'

/** HTTP/2 requires one of these (RFC 9113 §9.2.2). */
const neededCiphers = ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256']

const flagOf = (name: string) => `kube-apiserver's --${name}`

/** Throws code 'InvalidOption' or 'FileUnusable'. */
export function tlsSettings(values: KubeApiServerValues, read: ReadFile): ApiServerSettings {
  const suites = values['tls-cipher-suites'] ?? []
  const flag = flagOf('tls-cipher-suites')
  if (suites.length > 0 && !neededCiphers.some((name) => suites.includes(name)))
    refuse(flag, `${flag} is missing an HTTP/2-required AES_128_GCM_SHA256 cipher (need at least one of ${neededCiphers.join(' or ')})`)
  const named = values['tls-sni-cert-key'] ?? []
  return {
    ...(values['tls-min-version'] === undefined
      ? {}
      : { tlsMinVersion: values['tls-min-version'] === 'VersionTLS13' ? 'TLSv1.3' : 'TLSv1.2' }),
    ...(suites.length === 0 ? {} : { ciphers: [...tls13Ciphers, ...suites.flatMap((name) => cipherNames[name] ?? [])] }),
    ...(named.length === 0 ? {} : { namedCertificates: named.map((text) => readNamed(text, read)) }),
  }
}

/** Parses `cert.pem,key.pem` or `cert.pem,key.pem:a.example,*.b.example`. Without names, the certificate's DNS names are used. */
function readNamed(text: string, read: ReadFile): NonNullable<ApiServerSettings['namedCertificates']>[number] {
  const flag = flagOf('tls-sni-cert-key')
  const [, certificatePath = '', keyPath = '', names = ''] = /^([^,:]+),([^,:]+)(?::(.+))?$/.exec(text) ?? []
  if (keyPath === '') refuse(flag, `${flag} is "${text}", it must be CERTIFICATE,KEY or CERTIFICATE,KEY:NAME,NAME`)
  const certificate = checkPem(flag, certificatePath, read(flag, certificatePath), 'CERTIFICATE')
  const key = checkPem(flag, keyPath, read(flag, keyPath), 'KEY')
  const own = (): readonly string[] => certificateOf(derOfPem(certificate, 'CERTIFICATE') ?? new Uint8Array()).dnsNames
  return { names: names === '' ? own() : names.split(',').map((name) => name.trim()), certificate, key }
}

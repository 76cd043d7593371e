/** Certificates issued while a cluster runs: for users, and for webhook servers. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError } from '../../../../base/errors.js'
import { replaceFile } from '../../../../base/machine/replace-file.js'
import { type KeyPair, type Profile, reissue } from '../../pki/drivers/pki.js'
import type { ClusterPki } from '../../pki/pki.js'

/** Signed by the cluster's own CA. With upstream's TLS flags, that is one of several in the bundles. */
export function issueByClusterCa({ caCertificate, clientCa = '', caKey }: ClusterPki, profile: Profile): KeyPair & { readonly ca: string } {
  const bundle = `${caCertificate}${clientCa}`.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  const ca = bundle.map((pem) => new X509Certificate(pem)).find((one) => caKey && one.checkPrivateKey(createPrivateKey(caKey)))
  const pair = ca && reissue(ca, caKey, profile)
  if (!pair) throw new CodedError('InvalidOption', 'the CA in the data directory was not created by Troupe, so Troupe cannot sign with it')
  return { ...pair, ca: ca.toString() }
}

/** Uses the file names of a kubernetes.io/tls Secret, which controller-runtime expects. */
export async function writeCertDir(directory: string, { certificate, key, ca }: KeyPair & { readonly ca: string }): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  for (const [name, text] of Object.entries({ 'tls.crt': certificate, 'tls.key': key, 'ca.crt': ca }))
    await replaceFile(join(directory, name), text, { isPrivate: true })
}

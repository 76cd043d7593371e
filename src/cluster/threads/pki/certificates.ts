/** Overrides the cluster's generated certificates and keys with those that kube-apiserver's flags name. */

import type { ComponentSettings } from '../../config/options.js'
import type { ClusterPki, Pki } from '../pki/pki.js'

/** A custom `serving` certificate chain is appended to the cluster's CA bundle, so that clients can verify the API server. */
export function withCertificates(pki: Pki, components: ComponentSettings, serving = components.serving): ClusterPki {
  const { clientCa, serviceAccountKey = pki.serviceAccountKey } = components
  const isOwn = serving === undefined || serving.certificate === pki.serverCertificate
  return {
    ...pki,
    serviceAccountKey,
    clientCa: clientCa === undefined ? pki.caCertificate : joinPem(pki.caCertificate, clientCa),
    ...(isOwn
      ? {}
      : { serverCertificate: serving.certificate, serverKey: serving.key, caCertificate: joinPem(pki.caCertificate, serving.certificate) }),
  }
}

function joinPem(...texts: readonly string[]): string {
  return texts.map((text) => `${text.trim()}\n`).join('')
}

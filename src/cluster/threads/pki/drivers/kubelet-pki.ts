/** Issues the API server's client certificate for kubelets. It is not stored. */
import { X509Certificate } from 'node:crypto'
import type { KubeletClientPki } from '../../../../kubernetes/apiserver/kubelets/protocol.js'
import type { Pki } from '../pki.js'
import { reissue } from './pki.js'

/** Not in system:masters, because a node chooses the address at which this certificate is presented. */
const profile = { subject: { commonName: 'kube-apiserver-kubelet-client' }, usage: 'client' } as const

export function createKubeletPki({ caCertificate: ca, caKey }: Pki): KubeletClientPki {
  return { ca, client: caKey ? reissue(new X509Certificate(ca), caKey, profile) : undefined }
}

/** kube-apiserver's --kubelet-* flags. */
import type { ApiServerSettings } from '../../kubernetes/apiserver/protocol.js'
import type { ReadFile } from '../../kubernetes/flags/document.js'
import type { KubeApiServerValues } from '../../kubernetes/flags/kube-apiserver.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import { checkPem } from './credential-files.js'

const flagOf = (name: string): string => `kube-apiserver's --${name}`
const knownAddressTypes = ['Hostname', 'InternalDNS', 'InternalIP', 'ExternalDNS', 'ExternalIP']

/** Throws code 'InvalidOption' or 'FileUnusable'. */
export function kubeletClientSettings(values: KubeApiServerValues, read: ReadFile): ApiServerSettings {
  const pem = (name: `kubelet-${'certificate-authority' | 'client-certificate' | 'client-key'}`, label: 'CERTIFICATE' | 'KEY') => {
    const path = values[name]
    return path === undefined ? undefined : checkPem(flagOf(name), path, read(flagOf(name), path), label)
  }
  const certificate = pem('kubelet-client-certificate', 'CERTIFICATE')
  const key = pem('kubelet-client-key', 'KEY')
  if ((certificate === undefined) !== (key === undefined))
    refuse('kubelet-client-certificate', `${flagOf('kubelet-client-certificate')} and --kubelet-client-key must be given together`)
  const typesFlag = 'kubelet-preferred-address-types'
  const addressTypes = values[typesFlag]
  if (addressTypes && (addressTypes.length === 0 || addressTypes.some((type) => !knownAddressTypes.includes(type))))
    refuse(typesFlag, `${flagOf(typesFlag)} is "${addressTypes.join()}", allowed values: ${knownAddressTypes.join(', ')}`)
  const kubeletClient = {
    ca: pem('kubelet-certificate-authority', 'CERTIFICATE'),
    client: certificate && key ? { certificate, key } : undefined,
    addressTypes,
    port: values['kubelet-port'],
    timeoutMs: values['kubelet-timeout'],
  }
  return Object.values(kubeletClient).some((value) => value !== undefined) ? { kubeletClient } : {}
}

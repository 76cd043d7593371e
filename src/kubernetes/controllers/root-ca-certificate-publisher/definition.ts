import { configMaps, namespaces } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const rootCaCertificatePublisherDefinition = {
  name: 'root-ca-certificate-publisher-controller',
  serviceAccount: 'root-ca-cert-publisher',
  triggers: [
    { resource: namespaces, onChange: 'metadata.uid' },
    { resource: configMaps, select: { fieldSelector: 'metadata.name=kube-root-ca.crt' }, onChange: 'metadata.resourceVersion' },
  ],
  isPrefilled: true,
  runsOnHub: true,
} as const satisfies ControllerDefinition

import { podCertificateRequests } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const podCertificateCleanerDefinition = {
  name: 'podcertificaterequest-cleaner-controller',
  serviceAccount: 'podcertificaterequestcleaner',
  since: '1.35',
  requiresGate: 'PodCertificateRequest',
  requiresApi: ['certificates.k8s.io/v1beta1', 'certificates.k8s.io/v1'],
  rules: [{ apiGroups: ['certificates.k8s.io'], resources: ['podcertificaterequests'], verbs: ['delete', 'get', 'list', 'watch'] }],
  triggers: [{ resource: podCertificateRequests }],
} as const satisfies ControllerDefinition

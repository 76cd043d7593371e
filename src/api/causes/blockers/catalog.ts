/** The rules for each kind. */
import { anyKind, workOf } from '../work.js'
import { bindingRule, certificateRequestRule, clusterRoleRule, namespaceRule, podCertificateRule, quotaRule, secretRule } from './access.js'
import { autoscalerRule, scaledRule } from './autoscalers.js'
import { attributesRule, expansionRule } from './claim-changes.js'
import { claimRule } from './claims.js'
import { reportedBy } from './conditions.js'
import { daemonSetRule, excludedNodesRule } from './daemon-sets.js'
import { deviceTaintRule, resourceClaimRule } from './devices.js'
import { budgetRule, drainRule, evictionRule } from './drains.js'
import { endpointSliceRule, endpointsRule, serviceEndpointsRule } from './endpoints.js'
import { apiServiceRule, definitionRule, policyBindingRule, policyRule, webhooksRule } from './extensions.js'
import type { Rule } from './inquiry.js'
import { cronJobRule, finishedJobRule, jobRule } from './jobs.js'
import { kubeletsRule, nodeRule, nodeUpkeepRule } from './nodes.js'
import { failureRule, podRule, runningPodRule } from './pods.js'
import { replacementRule } from './replacements.js'
import { serviceRule } from './services.js'
import { skewRule } from './spread.js'
import { ingressRule, loadBalancerRule, reachabilityRule } from './traffic.js'
import { attachmentRule, volumeRule } from './volumes.js'
import { deploymentRule, replicaSetRule, statefulSetRule } from './workloads.js'

type Rules = Readonly<Record<string, readonly Rule<never>[]>>

export const rules: Rules = {
  '/Node': [nodeRule],
  '/PersistentVolumeClaim': [claimRule],
  '/Pod': [podRule],
  '/ReplicationController': [replacementRule, replicaSetRule],
  '/ResourceQuota': [quotaRule],
  '/Service': [serviceRule],
  'apiregistration.k8s.io/APIService': [apiServiceRule],
  'apps/DaemonSet': [replacementRule, daemonSetRule],
  'apps/Deployment': [deploymentRule],
  'apps/ReplicaSet': [replacementRule, replicaSetRule],
  'apps/StatefulSet': [replacementRule, statefulSetRule],
  'batch/Job': [jobRule],
  'resource.k8s.io/ResourceClaim': [resourceClaimRule],
  'storage.k8s.io/VolumeAttachment': [attachmentRule],
}

/** These apply only to the object in question, because what they find does not hold up an object that waits for it. */
export const ownRules: Rules = {
  '/Endpoints': [endpointsRule],
  '/Namespace': [namespaceRule],
  '/Node': [drainRule, nodeUpkeepRule],
  '/PersistentVolume': [volumeRule],
  '/PersistentVolumeClaim': [expansionRule, attributesRule],
  '/Pod': [failureRule, evictionRule, runningPodRule],
  '/ReplicationController': [scaledRule],
  '/Secret': [secretRule],
  '/Service': [loadBalancerRule, reachabilityRule, serviceEndpointsRule],
  'admissionregistration.k8s.io/MutatingAdmissionPolicyBinding': [policyBindingRule],
  'admissionregistration.k8s.io/MutatingWebhookConfiguration': [webhooksRule],
  'admissionregistration.k8s.io/ValidatingAdmissionPolicy': [policyRule],
  'admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding': [policyBindingRule],
  'admissionregistration.k8s.io/ValidatingWebhookConfiguration': [webhooksRule],
  'apiextensions.k8s.io/CustomResourceDefinition': [definitionRule],
  'apps/DaemonSet': [excludedNodesRule, kubeletsRule],
  'apps/Deployment': [scaledRule, skewRule, kubeletsRule],
  'apps/ReplicaSet': [scaledRule, skewRule, kubeletsRule],
  'apps/StatefulSet': [scaledRule, skewRule, kubeletsRule],
  'autoscaling/HorizontalPodAutoscaler': [autoscalerRule],
  'batch/CronJob': [cronJobRule],
  'batch/Job': [finishedJobRule],
  'certificates.k8s.io/CertificateSigningRequest': [certificateRequestRule],
  'certificates.k8s.io/PodCertificateRequest': [podCertificateRule],
  'discovery.k8s.io/EndpointSlice': [endpointSliceRule],
  'networking.k8s.io/Ingress': [ingressRule],
  'networking.k8s.io/ServiceCIDR': [reportedBy(workOf('service-cidr-controller'), 'Ready')],
  'policy/PodDisruptionBudget': [budgetRule],
  'rbac.authorization.k8s.io/ClusterRole': [clusterRoleRule],
  'rbac.authorization.k8s.io/ClusterRoleBinding': [bindingRule],
  'rbac.authorization.k8s.io/RoleBinding': [bindingRule],
  'resource.k8s.io/DeviceTaintRule': [deviceTaintRule],
  'storagemigration.k8s.io/StorageVersionMigration': [
    reportedBy(workOf('storage-version-migrator-controller', anyKind), 'Succeeded', 'Failed'),
  ],
}

/** The rules of `troupe why`, by 'group/Kind'. A rule examines one object and returns the reasons why that object is not ready. */
import { gatewayKinds, routeKinds } from '../links/requests/gateways.js'
import { anyKind, workOf } from '../work.js'
import { certificateRequestRule, clusterRoleRule, namespaceRule, podCertificateRule, quotaRule, secretRule } from './access.js'
import { autoscalerRule, scaledRule } from './autoscalers.js'
import { changedSourcesRule } from './changed-sources.js'
import { attributesRule, expansionRule } from './claim-changes.js'
import { claimRule } from './claims.js'
import { reportedBy, reportsRule } from './conditions.js'
import { restartingPodsRule } from './containers.js'
import { daemonSetRule, excludedNodesRule } from './daemon-sets.js'
import { deviceTaintRule, resourceClaimRule } from './devices.js'
import { budgetRule, drainRule, evictionRule } from './drains.js'
import { endpointSliceRule, endpointsRule, serviceEndpointsRule } from './endpoints.js'
import { apiServiceRule, definitionRule, policyRule, webhooksRule } from './extensions.js'
import type { Rule } from './inquiry.js'
import { cronJobRule, finishedJobRule, jobRule } from './jobs.js'
import { kubeletsRule, nodeRule, nodeUpkeepRule } from './nodes.js'
import { failureRule, podRule, runningPodRule } from './pods.js'
import { replacementRule } from './replacements.js'
import { clientRule, networkPolicyRule, routeRule, serviceRequestsRule } from './requests.js'
import { serviceRule } from './services.js'
import { skewRule } from './spread.js'
import { addressRule, loadBalancerRule, reachabilityRule } from './traffic.js'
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

/**
 * Rules that run only for the object that the user asked about, and not for its dependencies, because their findings do not block an object
 * that waits for this one. A kind with an empty list skips the fallback rule, but its links are still checked.
 */
export const ownRules: Rules = {
  '/Endpoints': [endpointsRule],
  '/Namespace': [namespaceRule],
  '/Node': [drainRule, nodeUpkeepRule],
  '/PersistentVolume': [volumeRule],
  '/PersistentVolumeClaim': [expansionRule, attributesRule],
  '/Pod': [failureRule, evictionRule, runningPodRule, changedSourcesRule, clientRule],
  '/ReplicationController': [scaledRule, clientRule],
  '/Secret': [secretRule],
  '/Service': [loadBalancerRule, serviceRequestsRule, reachabilityRule, serviceEndpointsRule],
  'admissionregistration.k8s.io/MutatingAdmissionPolicyBinding': [],
  'admissionregistration.k8s.io/MutatingWebhookConfiguration': [webhooksRule],
  'admissionregistration.k8s.io/ValidatingAdmissionPolicy': [policyRule],
  'admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding': [],
  'admissionregistration.k8s.io/ValidatingWebhookConfiguration': [webhooksRule],
  'apiextensions.k8s.io/CustomResourceDefinition': [definitionRule],
  'apps/DaemonSet': [excludedNodesRule, kubeletsRule, restartingPodsRule, changedSourcesRule, clientRule],
  'apps/Deployment': [scaledRule, skewRule, kubeletsRule, restartingPodsRule, changedSourcesRule, clientRule],
  'apps/ReplicaSet': [scaledRule, skewRule, kubeletsRule, restartingPodsRule, changedSourcesRule, clientRule],
  'apps/StatefulSet': [scaledRule, skewRule, kubeletsRule, restartingPodsRule, changedSourcesRule, clientRule],
  'autoscaling/HorizontalPodAutoscaler': [autoscalerRule],
  'batch/CronJob': [cronJobRule, clientRule],
  'batch/Job': [finishedJobRule, clientRule],
  'certificates.k8s.io/CertificateSigningRequest': [certificateRequestRule],
  'certificates.k8s.io/PodCertificateRequest': [podCertificateRule],
  'discovery.k8s.io/EndpointSlice': [endpointSliceRule],
  ...Object.fromEntries([...gatewayKinds, ...routeKinds].map((kind) => [kind, [routeRule, reportsRule]])),
  'networking.k8s.io/Ingress': [routeRule, addressRule],
  'networking.k8s.io/NetworkPolicy': [networkPolicyRule],
  'networking.k8s.io/ServiceCIDR': [reportedBy(workOf('service-cidr-controller'), 'Ready')],
  'policy/PodDisruptionBudget': [budgetRule],
  'rbac.authorization.k8s.io/ClusterRole': [clusterRoleRule],
  'rbac.authorization.k8s.io/ClusterRoleBinding': [],
  'rbac.authorization.k8s.io/RoleBinding': [],
  'resource.k8s.io/DeviceTaintRule': [deviceTaintRule],
  'storagemigration.k8s.io/StorageVersionMigration': [
    reportedBy(workOf('storage-version-migrator-controller', anyKind), 'Succeeded', 'Failed'),
  ],
}

/**
 * For each kind, what its rules examine. The text is shown when they find no problem. Other kinds report that their status was examined.
 */
export const subjects: Readonly<Record<string, string>> = {
  '/Namespace': 'its default ServiceAccount and root CA',
  '/Node': 'its conditions, taints and drain',
  '/PersistentVolume': 'its binding and reclaiming',
  '/PersistentVolumeClaim': 'its binding, size and attributes',
  '/Pod': 'its scheduling, containers and readiness',
  '/ReplicationController': 'its pods and autoscalers',
  '/ResourceQuota': 'its counted usage',
  '/Service': 'its endpoints',
  'apps/DaemonSet': 'its rollout, pods and nodes',
  'apps/Deployment': 'its rollout, pods and autoscalers',
  'apps/ReplicaSet': 'its pods and autoscalers',
  'apps/StatefulSet': 'its rollout, pods and autoscalers',
  'autoscaling/HorizontalPodAutoscaler': "its conditions and its pods' requests",
  'batch/CronJob': 'its schedule and Jobs',
  'batch/Job': 'its pods and completion',
  'networking.k8s.io/Ingress': 'its address, and the path of its requests to ready pods',
  'networking.k8s.io/NetworkPolicy': 'the requests of known Services, routes and workloads',
  'policy/PodDisruptionBudget': 'the disruptions that it allows, and overlaps',
}

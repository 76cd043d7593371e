/** The `name` label of each controller's work queue. A controller has one queue, named as the main queue of upstream's controller. */
import { getOwn } from '../../../base/records.js'

const irregular: Readonly<Record<string, string>> = {
  'bootstrap-signer': 'bootstrap_signer_queue',
  'certificatesigningrequest-approving': 'certificate',
  'certificatesigningrequest-signing': 'certificate',
  'clusterrole-aggregation': 'ClusterRoleAggregator',
  'kube-apiserver-serving-clustertrustbundle-publisher': 'ca_cert_publisher_cluster_trust_bundles',
  endpoints: 'endpoint',
  endpointslice: 'endpoint_slice',
  'endpointslice-mirroring': 'endpoint_slice_mirroring',
  'garbage-collector': 'garbage_collector_attempt_to_delete',
  'horizontal-pod-autoscaler': 'horizontalpodautoscaler',
  'node-ipam': 'cidrallocator_node',
  'node-lifecycle': 'node_lifecycle_controller',
  'persistentvolume-attach-detach': 'pvcs',
  'persistentvolume-binder': 'claims',
  'persistentvolume-expander': 'volume_expand',
  'persistentvolume-protection': 'pvprotection',
  'persistentvolumeclaim-protection': 'pvcprotection',
  'pod-garbage-collector': 'orphaned_pods_nodes',
  'podgroup-protection': 'podgroupprotection',
  replicationcontroller: 'replicationmanager',
  resourceclaim: 'resource_claim',
  resourcequota: 'resourcequota_primary',
  'root-ca-certificate-publisher': 'root_ca_cert_publisher',
  'service-cidr': 'ipaddresses',
  'service-lb': 'service',
  'serviceaccount-token': 'serviceaccount_tokens_service',
  'taint-eviction': 'noexec_taint_pod',
  ttl: 'ttlcontroller',
  'ttl-after-finished': 'ttl_jobs_to_delete',
  'validatingadmissionpolicy-status': 'validatingadmissionpolicy-status',
  'volumeattributesclass-protection': 'vacprotection',
}

export function queueNameOf(controller: string): string {
  const short = controller.replace(/-controller$/, '')
  return getOwn(irregular, short) ?? short.replaceAll('-', '_')
}

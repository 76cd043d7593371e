/** The part of the table in filters.ts that belongs to the check of manifests. */
import type { Filter } from './filter.js'

export const manifestFilters = {
  // Each of these filters downgrades a finding to a note, or omits it because another finding covers it.
  'before-upgrade': {
    hides: 'problems of the version before the upgrade',
    objects: 'The old manifests',
    when: 'Until the upgrade starts, and in a rollback to them, unless Helm fails or a new pod never starts',
    why: 'The upgrade may repair them',
  },
  'follow-on-outage': {
    hides: 'workloads whose outage would follow from another finding',
    objects: 'Workloads that were preempted, or whose budget blocked a drain',
    when: 'For the rest of that step',
    why: 'The preemption or the budget is the finding',
  },
  'placement-outage': {
    hides: 'outages that follow from the nodes',
    objects: 'Replicated workloads',
    when: 'When the cluster has one node, or the pods are together only through the choices of the scheduler or earlier steps',
    why: 'The manifests did not cause the placement',
  },
  'unserved-outage': {
    hides: 'outages of pods that promise no availability',
    objects: 'Pods that no Service selects, and workloads with one replica',
    when: 'Always',
    why: 'Nothing in the manifests asks for them to stay ready',
  },
  'surviving-webhook': {
    hides: 'lockouts of webhooks that always kept a pod',
    objects: 'Admission webhooks that must admit their own pods',
    when: 'When no rollout, drain or stop took all those pods',
    why: 'The remaining pod admits the new ones',
  },
  'unknown-namespace-labels': {
    hides: 'lockouts that a label on a namespace could prevent',
    objects: 'Admission webhooks whose `namespaceSelector` exempts namespaces by a label',
    when: "When the input lacks the webhook's own Namespace",
    why: 'The real namespace may have that label',
  },
  'grown-claim': {
    hides: 'rollbacks that cannot shrink a claim',
    objects: 'PersistentVolumeClaims whose size the upgrade raised',
    when: 'In a rollback',
    why: 'No chart can make a claim smaller again',
  },
  'supposed-failure': {
    hides: 'problems of an uninstall after a hook has failed',
    objects: "A chart's delete hooks",
    when: 'When the installation succeeded, and the check only supposes that its first hook Job or Pod fails',
    why: 'That hook may never fail',
  },

  // The assumptions of a check of manifests. The result also describes each in a line of `assumed`.
  'working-container': {
    hides: 'failures inside containers',
    objects: 'Containers, their probes and Jobs',
    when: 'Unless annotations such as `troupe.dev/start-seconds` script the pod',
    why: 'No image runs',
  },
  'idle-load': {
    hides: 'effects of load',
    objects: 'Autoscalers',
    when: 'Except for the load that the steps `reapply` and `scale` add',
    why: 'The manifests do not describe the load',
  },
  'assumed-nodes': {
    hides: 'limits of the real number of nodes',
    objects: 'Nodes',
    when: 'When the input has no Node objects',
    why: 'Three nodes in three zones stand in for the cluster',
  },
  'node-labels': {
    hides: 'node labels that may not exist',
    objects: 'The labels that workloads and volumes select or spread over',
    when: 'When the input has no Node objects',
    why: 'The real nodes may have them',
  },
  'node-size': {
    hides: 'limits of the real size of nodes',
    objects: 'Nodes, and requests above the default size',
    when: 'When no Node object gives the size',
    why: 'The real nodes may be large enough',
  },
  'fixed-nodes': {
    hides: 'changes to the nodes',
    objects: 'Node objects of the input',
    when: 'Always',
    why: 'Only the input describes the nodes, and a node that is not Ready may recover',
  },
  'one-node-zone': {
    hides: 'separate stops of a zone',
    objects: 'Zones',
    when: 'When each has one node',
    why: 'Stopping the node also stops its zone',
  },
  'drain-pace': {
    hides: 'effects of slower or faster drains',
    objects: 'Nodes',
    when: 'Between two drains',
    why: 'The manifests do not describe how nodes are maintained',
  },
  'deleted-budget': {
    hides: 'budgets after they blocked a drain',
    objects: 'PodDisruptionBudgets that have been reported',
    when: 'For the rest of the run',
    why: 'The drain could not go on otherwise',
  },
  'made-elsewhere': {
    hides: 'missing objects',
    objects: 'Namespaces, ServiceAccounts, Secrets, ConfigMaps, claims, classes and objects of Flux or Argo CD that the input refers to',
    when: 'Unless the reference looks like a mistake',
    why: 'They are often created separately',
  },
  'filled-elsewhere': {
    hides: 'missing keys',
    objects: 'Secrets and ConfigMaps without any key',
    when: 'Always',
    why: 'Another program may fill them',
  },
  'outside-controller': {
    hides: 'waits for other controllers',
    objects: 'Workloads with readiness gates, scheduling gates, device claims or another scheduler',
    when: 'Always',
    why: 'Those controllers do not run',
  },
  'outside-affinity': {
    hides: 'affinities to pods outside the input',
    objects: 'Required pod affinities',
    when: 'When no workload of the input matches',
    why: 'The real cluster may have such pods',
  },
  'provisioned-volume': {
    hides: 'failures to provision a volume',
    objects: 'Claims',
    when: 'When the input has no PersistentVolume of their class',
    why: 'The storage driver does not run',
  },
  'free-address': {
    hides: 'conflicts with other Services',
    objects: 'Services that name their address or a node port',
    when: 'Unless the conflict is within the input',
    why: 'The other Services of the cluster are unknown',
  },
  'custom-resource': {
    hides: 'kinds of custom resource',
    objects: 'Custom resources',
    when: 'Their controllers never run. They are not validated if the input lacks their CRD, unless their group or kind is misspelled, or if a webhook could change them',
    why: 'The cluster may have the CRD and its operator',
  },
  'absent-api': {
    hides: 'templates for APIs that the cluster lacks',
    objects: 'The custom APIs that a chart tests for in `.Capabilities`',
    when: 'Unless a CRD of the input or `--api-versions` provides them',
    why: 'The APIs of the real cluster are unknown',
  },
  'inert-webhook': {
    hides: 'decisions of webhooks and policies',
    objects: 'Admission webhooks, admission policies, APIServices and flow control',
    when: 'While their servers are up',
    why: 'Their programs do not run',
  },
  'waiting-hook': {
    hides: 'requests to a webhook that follow a hook',
    objects: 'Objects that a webhook of the release must admit',
    when: 'When a hook Job or Pod has run since the webhook was created, or before it was deleted',
    why: 'That hook may wait for the webhook, or remove it',
  },
  'annotated-order': {
    hides: 'differences from the order of the real tool',
    objects: 'Plain manifests with annotations of Helm or Argo CD',
    when: 'Always',
    why: 'The check follows the annotations, and runs neither tool',
  },
  'idle-hook': {
    hides: 'hooks of other events',
    objects: 'Hook workloads among plain manifests',
    when: 'When they belong to neither the installation nor the upgrade',
    why: 'Only the check of a chart has Helm run the others',
  },
  'last-definition': {
    hides: 'repeated definitions',
    objects: 'Plain manifests that define the same object',
    when: 'Always',
    why: 'The last one replaces the others',
  },
  'template-fallback': {
    hides: 'removed API versions',
    objects: 'Objects in the output of `helm template`',
    when: 'When charts commonly fall back to that version',
    why: 'With a cluster to ask, the chart may choose the current version',
  },
  'unpruned-object': {
    hides: 'deletions in an upgrade',
    objects: 'Plain manifests that the upgrade lacks',
    when: 'Unless Helm rendered both releases, or the deployer prunes',
    why: '`kubectl apply` deletes nothing',
  },
  'exported-service': {
    hides: 'missing Services of an export',
    objects: 'Exported workloads',
    when: 'When the export has no Service',
    why: 'The export has probably left them out',
  },
  'expired-job': {
    hides: 'conflicts with finished Jobs',
    objects: 'Jobs with `ttlSecondsAfterFinished`',
    when: 'From the end of the release that ran them',
    why: 'The cluster deletes them, usually before the next release',
  },
  'single-cron-run': {
    hides: 'later runs of a CronJob',
    objects: 'CronJobs',
    when: 'After one run for each release',
    why: 'Each run creates the same Job',
  },

  // What a check of manifests assumes about a repository of Flux or Argo CD.
  'encrypted-value': {
    hides: 'mistakes in encrypted values',
    objects: 'Objects that SOPS has encrypted, and the Secrets of KSOPS generators',
    when: 'Always',
    why: 'A check has no key to decrypt them',
  },
  'operator-secret': {
    hides: 'failures of operators that create Secrets',
    objects: 'The Secrets of SealedSecrets, ExternalSecrets and SopsSecrets',
    when: 'Unless the input also has the Secret',
    why: 'Those operators do not run',
  },
  'unknown-value': {
    hides: 'mistakes in values that the repository does not show',
    objects: "Flux's variables, the `valuesFrom` of HelmReleases, and required fields that a root leaves to a patch",
    when: 'When their Secret or ConfigMap is encrypted or missing. If the API server then refuses such a value, the check is inconclusive',
    why: 'Only the cluster has them',
  },
  'own-source': {
    hides: 'differences between a source and the checked files',
    objects: 'The sources of Flux and Argo CD',
    when: 'When a source names another revision of the repository, or names a path of it under an address that is not a remote',
    why: 'The checked files are those that will be published there',
  },
} as const satisfies Record<string, Filter>

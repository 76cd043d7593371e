/**
 * Everything that a bug finder leaves out or excuses by itself. The code that applies a filter counts it under its name, and each one has a
 * test with a nearby bug that it must not hide. docs/reference/filters.md is generated from this table.
 */

interface Filter {
  /** What it counts, in the plural. */
  readonly hides: string
  /** The objects to which it is limited. */
  readonly objects: string
  /** The time to which it is limited. */
  readonly when: string
  readonly why: string
}

export const filters = {
  // Requests, in hunt and the directed search.
  'event-request': {
    hides: 'requests for Events',
    objects: 'Events of the core API and of events.k8s.io',
    when: 'Always',
    why: 'An Event is a report that Kubernetes may drop',
  },
  'access-review': {
    hides: 'access reviews',
    objects: 'The reviews of authentication.k8s.io and authorization.k8s.io',
    when: 'Always',
    why: 'A review stores nothing',
  },
  'lease-request': {
    hides: 'requests for Leases',
    objects: 'Leases of coordination.k8s.io',
    when: 'In a hunt, always. In a directed search, except when a controller creates or deletes a Lease of its own',
    why: 'A Lease is renewed on a timer, whatever the workload does',
  },

  // The points of the directed search.
  'node-heartbeat': {
    hides: 'heartbeats of nodes',
    objects: 'Nodes',
    when: 'When a kubelet writes them',
    why: 'A kubelet reports on a timer',
  },
  'idle-write': {
    hides: 'writes that stored nothing',
    objects: 'Any',
    when: 'When the request was refused, changed nothing or only asked for a token',
    why: 'The state is the same before and after it',
  },
  'status-event': {
    hides: 'watch events of a status',
    objects: 'Objects with a generation',
    when: 'When an event changes neither the generation nor the deletion mark',
    why: 'The desired state is the same',
  },
  'long-state': {
    hides: 'states that last too long to be missed',
    objects: 'Any',
    when: 'When the next event of the object comes more than 12 s later',
    why: 'The watch would have to stall for longer than the fault plan lasts',
  },

  // The points of hunt.
  'unsteady-request': {
    hides: 'requests that only some runs make',
    objects: 'Any',
    when: 'When one of the runs without faults lacks the request',
    why: 'A run with a fault may never reach it',
  },
  'repeated-request': {
    hides: 'repeated requests',
    objects: 'Any',
    when: 'For `api-error`, when a request of the same change is repeated without an effect or a new result',
    why: 'The first such request is tested',
  },
  'unrepairable-drift': {
    hides: 'objects that get no drift',
    objects: 'Jobs of the batch API, and PersistentVolumeClaims',
    when: 'Always',
    why: 'A Job may rightly run only once, and a claim that is in use cannot be deleted',
  },
  housekeeping: {
    hides: 'points on leader locks, heartbeats and metrics Services',
    objects: 'Leader locks, and the heartbeats and metrics Services that the operator makes at its start',
    when: 'Unless the workload makes the operator edit them',
    why: "The operator's libraries make these requests",
  },
  'informer-retry': {
    hides: 'points with an error that an informer retries by itself',
    objects: 'Any',
    when: "At an informer's list and watch",
    why: "The error never reaches the operator's code",
  },
  'repeated-change': {
    hides: 'points in a change that repeats an earlier one from the same state',
    objects: 'Any',
    when: 'In short runs, except for `early-change`',
    why: 'The same fault is tested in the earlier change',
  },
  'second-server-error': {
    hides: 'points with 503 on a request that also gets 500',
    objects: 'Any',
    when: 'When the same request has a point with 500',
    why: 'Clients treat both alike',
  },
  'repeated-write': {
    hides: 'points on a repeated write that changes nothing, or only times and status counters',
    objects: 'Any',
    when: 'Without `--check`, `--reset` and real pods',
    why: 'The same fault is tested at the first such write, and at the last update of a counter',
  },
  'same-crash-state': {
    hides: 'points with a crash that leaves the same state as the crash after the previous write',
    objects: 'Any',
    when: 'Without `--check`, `--reset` and real pods',
    why: 'The new process finds the same objects',
  },
  'refused-change': {
    hides: 'points that defer work until a refused change',
    objects: 'The sample',
    when: 'When the operator refuses the next generated change, or needs its application for it',
    why: 'The operator may do no other work until that change is undone',
  },

  // The comparisons of hunt.
  'varying-value': {
    hides: 'values that vary without faults',
    objects: 'The fields and objects in `varying`',
    when: 'For a setting, from the first change in which it varies',
    why: 'There is no right value to compare with, but the field must be present',
  },
  'missing-stamp': {
    hides: 'missing timestamps',
    objects: 'A time in a status or an annotation, such as `restartedAt`',
    when: 'After the operator missed a change that was then undone',
    why: 'It never saw the update that sets the time',
  },
  'added-stamp': {
    hides: 'added timestamps',
    objects: 'A time in a status or an annotation',
    when: 'After `stale-view` or `drift`',
    why: 'The operator has to undo the old or edited state, and that update may set a time',
  },
  'lazy-generation': {
    hides: 'observed generations',
    objects: 'An `observedGeneration` that is sometimes behind without faults',
    when: 'When it is current, or the operator missed a change',
    why: 'The operator writes it only with other changes to the status',
  },
  'status-without-application': {
    hides: 'status fields of an operator that cannot reach its application',
    objects: 'A custom resource, unless the connection was to the pods of another one of its kind',
    when: 'From a failed connection to a simulated pod until a stand-in answers there, or the operator writes a status that reports neither an error nor a wait. The same must happen without faults',
    why: 'A reconcile may end before it writes the status',
  },
  'retained-claim': {
    hides: 'claims that were never needed',
    objects: 'Claims that a StatefulSet keeps after scaling down, and their volumes',
    when: 'After the operator missed a change',
    why: 'It never saw the larger size',
  },
  'rolled-pod': {
    hides: 'pods that a rollback replaced',
    objects: 'Pods that their workload replaced, and not the operator',
    when: 'After `stale-view` or `drift`',
    why: 'The operator has to restore the old or edited pod template, which starts a rollout',
  },
  'stalled-rollout': {
    hides: 'points that got past a stalled rollout',
    objects: 'Pods of a StatefulSet with `OnDelete`',
    when: 'When the rollout stalls without faults, because the application is out of reach',
    why: 'There is no correct state to compare with',
  },
  'repeated-task': {
    hides: 'pods and Jobs that came and went',
    objects: 'Pods, and Jobs of the batch API',
    when: 'Within one change, after the fault',
    why: 'They are meant to be run again',
  },
  'late-dependent': {
    hides: 'dependents that came and went',
    objects: 'Objects whose owner has been deleted',
    when: 'Within one change',
    why: "The operator may learn of a dependent's deletion before its owner's",
  },
  'retried-creation': {
    hides: 'objects that were created again',
    objects: "Objects that the runs without faults create in the same change or at the operator's start",
    when: 'Within one change, after the fault',
    why: 'The operator is repeating its work',
  },
  'outdated-creation': {
    hides: 'objects that an outdated state asked for',
    objects: 'Objects that came and went',
    when: 'In the change with a stale cache, and in a missed change and the next',
    why: 'The operator acted rightly on what it saw',
  },
  'drifted-object': {
    hides: 'deletions that followed from drift',
    objects: 'The edited or deleted object, its dependents, and pods',
    when: 'After `drift`',
    why: 'Another client caused them',
  },
  'missed-change-action': {
    hides: 'actions that a missed change made unnecessary',
    objects: 'Pods that have their current ConfigMaps and Secrets, Jobs, and keys of Secrets',
    when: 'In the changes that the operator saw as one',
    why: 'Two changes that arrive together can need one action or none',
  },
  'scheduled-job': {
    hides: 'Jobs of CronJobs',
    objects: 'The Jobs that a CronJob scheduled, and their pods',
    when: 'In a hunt',
    why: 'Only some runs include that minute',
  },
  'exit-under-fault': {
    hides: 'exits under a fault',
    objects: "The operator's process",
    when: 'While a lasting fault or a chaos plan is in force',
    why: 'Exiting is a valid response to a failure that has not ended',
  },
  'update-trace': {
    hides: 'traces of an update',
    objects: 'Times, counters, immutable fields, added conditions and leftover claims',
    when: 'With `--explore`, between an update and a creation',
    why: 'They are meant to record the history of an object, or cannot be updated',
  },
  'refused-update': {
    hides: 'updates that were not compared',
    objects: 'The sample',
    when: 'With `--explore`, when the operator refuses an update or the field is described as immutable',
    why: 'The update need not end like a creation',
  },
  'harmless-difference': {
    hides: 'differences without effect',
    objects: 'Those with the harm `no-effect`',
    when: 'Unless `--fail-on` is `no-effect`',
    why: 'They configure nothing',
  },

  // Chaos runs.
  'broken-before': {
    hides: 'problems from before the run',
    objects: 'Objects that were broken at the start',
    when: 'Until they recover or get worse',
    why: 'The plan did not cause them',
  },
  'forced-deletion': {
    hides: 'second instances of a StatefulSet pod',
    objects: 'Pods that `pod-kill` deleted without a grace period',
    when: 'From that deletion on',
    why: 'A forced deletion gives up the guarantee of at most one instance',
  },
  'client-writes': {
    hides: 'objects that a client wrote in a loop',
    objects: "Objects of which the plan's clients made a third of the writes",
    when: 'While the clients run',
    why: 'Clients are meant to write constantly, so this does not violate `NoHotLoop`',
  },
  'back-off': {
    hides: 'back-offs that delayed the recovery',
    objects: 'Containers and Jobs that a fault ended',
    when: 'For one back-off after the faults',
    why: 'Kubernetes keeps them down, so `settle` starts afterwards',
  },
  'ended-by-plan': {
    hides: 'workloads that the plan ended for good',
    objects: 'Bare pods and Jobs that a fault killed',
    when: 'From the kill on',
    why: 'Kubernetes never starts them again',
  },

  // Checks of manifests. Each of these makes a finding a note, or leaves it to another finding.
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
    objects: 'Namespaces, ServiceAccounts, Secrets, ConfigMaps, claims and classes that the input refers to',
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
    objects: "Flux's variables, and the `valuesFrom` of HelmReleases",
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

export type FilterName = keyof typeof filters

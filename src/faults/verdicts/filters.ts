/**
 * Everything that a bug finder leaves out or excuses by itself. The code that applies a filter counts it under its name, and each one has a
 * test with a nearby bug that it must not hide. docs/reference/filters.md is generated from this table.
 *
 * A hunt compares an operator's runs with a fault to its runs without. A point is one fault at one place in the workload, such as a crash
 * after the second write. A change is a step of the workload that writes to the API. docs/glossary.md has the other terms.
 */
import type { Filter } from './filter.js'
import { manifestFilters } from './manifest-filters.js'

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
    objects: 'Jobs of the batch API, PersistentVolumeClaims, and objects without an owner that the operator leaves to the user',
    when: 'Always',
    why: 'A Job may rightly run only once, a claim that is in use cannot be deleted, and a backup or a default configuration need not be restored',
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
    objects:
      'The fields and objects in `varying`. In a text or a key, only the words that vary, and any date or IP address that the workload did not write',
    when: 'For a setting, from the first change in which it varies',
    why: 'There is no right value to compare with, but the field must be present',
  },
  'generated-value': {
    hides: 'generated uids, times and counters',
    objects: 'Uids, times, generations, resource versions, cluster IPs, node ports and random names, also within a text',
    when: 'When they differ between the runs without faults, or Kubernetes or the clock can explain another value. Not if the workload wrote them',
    why: 'Runs that are made together can agree on them by chance',
  },
  'assigned-field': {
    hides: 'fields that Kubernetes assigns',
    objects: "Such as `metadata.uid`, and a pod's node, address and restart count",
    when: 'In a hunt',
    why: 'The operator does not choose them',
  },
  'condition-text': {
    hides: 'reasons and messages of conditions',
    objects: 'All of a condition but its type and status',
    when: 'In a hunt',
    why: 'They depend on the way to the state',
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

  // The check at rest.
  'owed-timer': {
    hides: 'actors that were not restarted at rest',
    objects: 'Controllers, the scheduler and kubelets',
    when: 'When a poll or a retry of the actor has not run since the last write, and the check cannot wait for it',
    why: 'A restart would rightly do that work at once',
  },
  'scheduling-message': {
    hides: 'new messages of unschedulable pods after the restarts at rest',
    objects: 'Pods',
    when: 'When only the message of the condition PodScheduled changed, with or without its observedGeneration',
    why: 'The scheduler tries a pod again only after a change that may let it fit, so the message can be out of date',
  },
  'disruption-reason': {
    hides: 'new reasons for the disruption of terminating pods after the restarts at rest',
    objects: 'Pods',
    when: 'When only the reason, message or observedGeneration of the condition DisruptionTarget changed',
    why: 'As upstream, a restarted controller evicts such a pod from a tainted node again, and replaces the reason of a later eviction',
  },
  'due-timer': {
    hides: 'timers that were due during the restarts at rest',
    objects: 'Any',
    when: 'When there was a write. The restarted actors then do not count as checked',
    why: 'The write may be the work of the timer',
  },

  ...manifestFilters,
} as const satisfies Record<string, Filter>

export type FilterName = keyof typeof filters

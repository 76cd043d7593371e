/**
 * The default Kubernetes invariants, which docs/reference/invariants.md lists. Custom invariants implement the same interface
 * (../invariant.ts). sameEndState() is not listed, because it is built for each run from a reference state.
 */
import type { Invariant } from '../invariant.js'
import { convergence } from './convergence.js'
import { createsOnce } from './creates-once.js'
import { daemonSetPerNode } from './daemon-set-per-node.js'
import { deploymentRollout } from './deployment-rollout.js'
import { endpointsReady } from './endpoints-ready.js'
import { evictionsBudgeted } from './evictions-budgeted.js'
import { finalizers } from './finalizers.js'
import { generations } from './generations.js'
import { hotLoop } from './hot-loop.js'
import { idempotence } from './idempotence.js'
import { jobCompletions } from './job-completions.js'
import { leaseHolder } from './lease-holder.js'
import { namespaceEnds } from './namespace-ends.js'
import { noOrphans } from './no-orphans.js'
import { nodeCapacity } from './node-capacity.js'
import { objectVersions } from './object-versions.js'
import { podBoundOnce } from './pod-bound-once.js'
import { podChurn } from './pod-churn.js'
import { podIpUnique } from './pod-ip-unique.js'
import { replicaSetSurplus } from './replica-set-surplus.js'
import { statefulIdentity } from './stateful-identity.js'

export const kubernetesInvariants: readonly Invariant[] = [
  objectVersions,
  generations,
  finalizers,
  podBoundOnce,
  podIpUnique,
  nodeCapacity,
  deploymentRollout,
  replicaSetSurplus,
  statefulIdentity,
  daemonSetPerNode,
  jobCompletions,
  endpointsReady,
  evictionsBudgeted,
  noOrphans,
  namespaceEnds,
  leaseHolder,
  convergence,
  hotLoop,
  podChurn,
  idempotence,
]

/** For runs that test Troupe itself. In other runs, a user's code may create pods for any owner. */
export const selfTestInvariants: readonly Invariant[] = [...kubernetesInvariants, createsOnce]

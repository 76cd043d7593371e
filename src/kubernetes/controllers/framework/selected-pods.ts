/**
 * Pod informers that hold the pods that a controller's objects own, select or may adopt, so that other workloads cost it little. They can
 * hold other pods too, such as those of a former selector, so a controller must filter what it reads.
 */
import { assert } from '../../../base/assert.js'
import { generalized, type InterestTerm } from '../../api/meta/interest.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { LabelSelector } from '../../api/types/meta-v1.js'
import type { Informer, InformerOptions } from '../../client/informer.js'
import { type ApiObject, pods } from '../../client/resources.js'
import type { ControllerKit } from './controller.js'
import { claimIndexes } from './dependent-handler.js'

/** Each new term lists all cached pods again. A cache with more pods than this generalizes its terms, so that no further list is needed. */
const relistedPodsMax = 500

export interface SelectedPods<O extends ApiObject> extends Informer<Pod> {
  /** Await this before reading the pods of `owner`. For a new owner, it resolves when they have been listed. Otherwise it is undefined. */
  listedFor(owner: O): Promise<void> | undefined
}

interface Options extends Pick<InformerOptions<Pod>, 'indexes' | 'trim'> {
  /** Pods that are needed whichever owners exist. */
  readonly always?: readonly InterestTerm[]
}

/** Watches the pods that `termOf` names for any of the owners. `termOf` returns undefined for an owner that needs no pods. */
export function watchSelectedPods<O extends ApiObject>(
  kit: ControllerKit,
  owners: Informer<O>,
  termOf: (owner: O) => InterestTerm | undefined,
  { always = [], ...options }: Options,
): SelectedPods<O> {
  const interest = (): InterestTerm[] => {
    const terms = owners.cache.list().flatMap((owner) => termOf(owner) ?? [])
    const isLarge = informer.cache.size > relistedPodsMax
    return [...always, ...(isLarge ? terms.map(generalized) : terms)]
  }
  const informer: Informer<Pod> = kit.watch(pods, { ...options, interest })
  return {
    ...informer,
    listedFor(owner) {
      const term = termOf(owner)
      return term && informer.cover(term)
    },
  }
}

/** Call it where the owner's pods are read. Missing pods would be created again, or dropped from a Service. */
export function assertListed<O extends ApiObject>(selected: SelectedPods<O>, owner: O): void {
  assert(selected.listedFor(owner) === undefined, "an owner's pods are read only after they were listed")
}

/**
 * Watches the pods that have a controller of the owners' kind, whatever their labels, and the orphans that an owner may adopt. Only a
 * selector's matchLabels are applied here, so the caller must check its matchExpressions. The informer is indexed by `claimIndexes`.
 */
export function watchClaimablePods<O extends ApiObject>(
  kit: ControllerKit,
  owners: Informer<O>,
  selectorOf: (owner: O) => LabelSelector | undefined,
  { always = [], ...options }: Omit<Options, 'indexes'> = {},
): SelectedPods<O> {
  const orphansOf = (owner: O): InterestTerm => ({
    namespace: owner.metadata.namespace,
    controller: '',
    labels: selectorOf(owner)?.matchLabels,
  })
  return watchSelectedPods(kit, owners, orphansOf, {
    ...options,
    indexes: claimIndexes,
    always: [{ controller: owners.resource.kind }, ...always],
  })
}

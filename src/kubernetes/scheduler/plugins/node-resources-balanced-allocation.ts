/**
 * NodeResourcesBalancedAllocation favours nodes on which the pod evens out CPU and memory usage, so that a node does not run out of one
 * while much of the other is free (plugins/noderesources/balanced_allocation.go).
 */

import { minorOf } from '../../../base/kubernetes-version.js'
import { type PluginFactory, scoreMax } from '../framework/plugin.js'
import { isScored, resourcesOrDefault } from '../framework/resource-scores.js'
import { skip, success } from '../framework/status.js'

export const nodeResourcesBalancedAllocation: PluginFactory = ({ args, gates }) => {
  // Before 1.36 the score is the resulting balance, and not its improvement.
  const scoresChange = minorOf(gates.kubernetesVersion) >= 36
  const balanced = resourcesOrDefault(args?.NodeResourcesBalancedAllocation?.resources).map(({ name }) => name)
  return {
    name: 'NodeResourcesBalancedAllocation',
    // A pod without requests does not affect the balance, and scoring it would send all such pods to one node.
    preScore: (_state, { requests }) => (balanced.every((name) => (requests.get(name) ?? 0) === 0) ? skip : success),
    score(_state, { requests }, { allocatable, requested }) {
      const before: number[] = []
      const after: number[] = []
      for (const name of balanced) {
        const capacity = allocatable.get(name) ?? 0
        if (capacity === 0 || !isScored(name, requests)) continue
        const used = requested.get(name) ?? 0
        before.push(Math.min(1, used / capacity))
        after.push(Math.min(1, (used + (requests.get(name) ?? 0)) / capacity))
      }
      if (!scoresChange) return evenness(after)
      return scoreMax / 2 + Math.trunc((scoreMax / 2 + evenness(after) - evenness(before)) / 2)
    },
  }
}

function evenness(fractions: readonly number[]): number {
  return Math.trunc((1 - standardDeviation(fractions)) * scoreMax)
}

function standardDeviation(values: readonly number[]): number {
  if (values.length <= 2) return Math.abs((values[0] ?? 0) - (values.at(-1) ?? 0)) / 2
  const mean = values.reduce((sum, value) => sum + value) / values.length
  return Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length)
}

/** Finds the objects that an error of Helm is about. It is called only after Helm's exit code has shown that the command failed. */

import type { HelmRelease } from '../../../../cluster/threads/handle/drivers/helm.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { isManifestOf, itemsOf, type KindRef, valueAt } from '../../objects.js'
import type { HelmFailure } from '../../recording.js'
import { abridged, refusalOf, withChanges } from '../../refusal.js'
import type { Manifest } from '../../types.js'
import type { RefusedRequest } from './recorder.js'

interface Evidence {
  readonly release: HelmRelease
  readonly error: string
  readonly refused: readonly RefusedRequest[]
  readonly rendered: readonly Manifest[]
  /** The manifests of the release before an upgrade. */
  readonly previous: readonly Manifest[]
}

/** The kinds that Helm did not find in the server's discovery. It sends no request for them. */
export const unknownKindsIn = (error: string): (KindRef & { readonly message: string })[] =>
  [...error.matchAll(/no matches for kind "([^"]+)" in version "([^"]+)"/g)].map(([message, kind = '', apiVersion = '']) => ({
    message,
    kind,
    apiVersion,
  }))

/** A pseudo-object that represents the whole chart in a finding that is about no single object. */
export const releaseObject = ({ name, namespace }: HelmRelease): KubeObject => ({
  apiVersion: 'helm.sh/v1',
  kind: 'Release',
  metadata: { name, namespace },
})

/** Returns at least one failure. If the error matches no refusal or unknown kind, it is reported as `helm-failed`. */
export function failuresOf(evidence: Evidence): HelmFailure[] {
  const { release, error, refused, rendered } = evidence
  const objects = rendered.map(({ object }) => object)
  const found = [
    // Helm tolerates some refused requests, so count only the refusals that its error quotes.
    ...refused.filter(({ status }) => status.message && error.includes(status.message.trim())).map((one) => ofRefusal(one, evidence)),
    ...unknownKindsIn(error).flatMap(({ message, kind, apiVersion }) =>
      objects
        .filter((object) => object.kind === kind && object.apiVersion === apiVersion)
        .map((object): HelmFailure => ({ rule: 'refused', object, message, field: ['apiVersion'], isInvalid: false })),
    ),
  ]
  if (found.length > 0) return found.sort((a, b) => objects.indexOf(a.object) - objects.indexOf(b.object))
  // Warnings come before the error.
  const message = error.replace(/^.*?^Error: (\w+ FAILED: )?/ms, '').replace(/\s+/g, ' ')
  const words = new Set(message.split(/[\s",=/]+|: /))
  const named = objects.filter(({ metadata }) => words.has(metadata.name))
  const object = named.find(({ kind }) => words.has(kind)) ?? releaseObject(release)
  return [{ rule: 'helm-failed', object, message: abridged(message), field: [], isInvalid: false }]
}

function ofRefusal({ object: sent, exists, status }: RefusedRequest, { release, rendered, previous }: Evidence): HelmFailure {
  const manifestIn = (all: readonly Manifest[]): KubeObject | undefined =>
    all.findLast(({ object }) => isManifestOf(object, sent, release.namespace))?.object
  const object = manifestIn(rendered) ?? sent
  const refusal = refusalOf(status)
  if (exists && release.isUpgrade) return { rule: 'upgrade-refused', object, ...withChanges(refusal, manifestIn(previous), object) }
  const failure: HelmFailure = { rule: 'refused', object, ...refusal }
  return release.isUpgrade ? failure : (ofSharedNodePort(failure, rendered) ?? failure)
}

/**
 * Handles two Services with the same node port. Helm creates them concurrently, so either can be refused. To keep the finding stable, it is
 * always about the last Service in the chart.
 */
function ofSharedNodePort(failure: HelmFailure, rendered: readonly Manifest[]): HelmFailure | undefined {
  const port = failure.field.at(-1) === 'nodePort' && valueAt(failure.object, ...failure.field)
  const uses = rendered.flatMap(({ object }) =>
    itemsOf(valueAt(object, 'spec', 'ports') as { nodePort?: number }[]).flatMap(({ nodePort }, i) =>
      port && nodePort === port ? { object, field: ['spec', 'ports', i, 'nodePort'] } : [],
    ),
  )
  const first = uses[0]
  const last = uses.at(-1)
  if (!first || !last || first.object === last.object) return undefined
  return {
    ...failure,
    ...last,
    fields: [last.field],
    message: `the node port ${port} is already allocated to the Service ${first.object.metadata.name}`,
  }
}

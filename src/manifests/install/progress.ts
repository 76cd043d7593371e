/** The state of an installation or an upgrade while its actions run. */
import type { KubeObject } from '../../api/meta/object.js'
import type { ReleaseEvent } from '../input/entries.js'
import type { Rehearsal } from '../rehearsal.js'
import type { Action, Release } from '../rehearsal-spec.js'

export interface Progress {
  readonly run: Rehearsal
  readonly step: ReleaseEvent
  readonly release: Release
  /** The actions that have not started. */
  readonly remaining: Action[]
  /** By identityOf(), each object as it was last written. */
  readonly written: Map<string, KubeObject>
  /** Returns the rule under which to report a workload that does not converge. */
  readonly ruleOf: (workload: KubeObject) => 'never-ready' | 'rollout-stuck'
}

/** The state of an installation, or a later change of the release, while its actions run. */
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
  /** In an uninstall after a failed installation: by identityOf(), the objects that Helm did not get to. */
  readonly neverCreated?: ReadonlySet<string>
  /** Returns the rule under which to report a workload that does not converge. */
  readonly ruleOf: (workload: KubeObject) => 'never-ready' | 'rollout-stuck'
}

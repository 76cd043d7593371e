/** The state of an installation, an upgrade, a rollback or an uninstall while its actions run. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { ReleaseEvent } from '../input/entries.js'
import type { Rehearsal } from '../rehearsal.js'
import type { Action, Release } from '../rehearsal-spec.js'

export interface Progress {
  readonly run: Rehearsal
  readonly step: ReleaseEvent
  readonly release: Release
  /** The actions that have not started. */
  readonly remaining: Action[]
  /** Each object as it was last written, keyed by identityOf(). */
  readonly written: Map<string, KubeObject>
  /** Set for an uninstall after a failed installation. It has the identityOf() of each object that Helm had not yet created. */
  readonly neverCreated?: ReadonlySet<string>
  /** Returns the rule under which to report a workload that does not converge. */
  readonly ruleOf: (workload: KubeObject) => 'never-ready' | 'rollout-stuck'
}

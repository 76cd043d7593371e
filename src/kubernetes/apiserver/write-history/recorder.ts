/** Adds every committed write to the history of causes. */

import { messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import { type KubeObject, parseApiVersion } from '../../api/meta/object.js'
import { changedFields } from '../../why/changes.js'
import type { CauseStep } from '../../why/explanation.js'
import type { CauseHistory, WriteRecord } from '../../why/history.js'
import { addedMembers } from '../../why/members.js'
import type { Change, Committed, Committer, Write } from '../resource/commit.js'
import { actsForUser, isInternal, isOwnStatusWrite, writerOf } from '../resource/writer.js'

const nameLengthMax = 256
const reasonLengthMax = 200
const noChanges = { changes: [] }

export function withCauses(
  committer: Committer,
  history: CauseHistory | undefined,
  context: Pick<Context, 'clock' | 'log'>,
  afterResponses?: () => Promise<void>,
): Committer {
  if (!history) return committer
  const logFailure = (error: unknown): void => context.log.error('Cannot record the cause of a write', { error: messageOf(error) })
  return {
    commit(write, caller) {
      const { change } = write
      if (!change) return committer.commit(write, caller)
      const { namespace = '', name } = metadataOf(change)
      const object = { group: change.kind.storedAs.group, kind: change.kind.kind, namespace, name }
      const committing = committer.commit(write, caller)
      const record = async (committed: Committed): Promise<void> => {
        if (committed.type !== 'done') return
        const nowMs = context.clock.now()
        if (afterResponses) await afterResponses()
        history.add(object, recordOf(write, change, committed.revision, nowMs))
      }
      // The caller reports a commit that fails.
      history.expect(object, committing.then(record, () => {}).catch(logFailure))
      return committing
    },
  }
}

const metadataOf = ({ old, object }: Change): KubeObject['metadata'] => (object ?? (old as KubeObject)).metadata

function recordOf(write: Write, change: Change, revision: number, nowMs: number): WriteRecord {
  const { call, old, object } = change
  const record: Mutable<WriteRecord> = {
    revision,
    previous: write.expected,
    timeMs: Math.round(nowMs),
    uid: metadataOf(change).uid ?? '',
    verb: verbOf(write, change),
    actor: writerOf(call),
    user: call.user.name.slice(0, nameLengthMax),
    outside: false,
    ...(old && object ? changedFields(old, object, !isOwnStatusWrite(call)) : noChanges),
  }
  if (!write.value) record.gone = true
  if (old && object) record.added = addedMembers(old, object, change.kind.group === '' && change.kind.kind === 'Node')
  addWriter(record, change)
  return record
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] }

function verbOf({ action, value }: Write, { call: { target }, old }: Change): CauseStep['verb'] {
  if (!old) return 'created'
  const subresource = target.type === 'resource' ? target.subresource?.name : undefined
  if (old.metadata.deletionTimestamp && !value) return 'removed'
  if (action === 'delete' && !old.metadata.deletionTimestamp) return subresource === 'eviction' ? 'evicted' : 'deleted'
  if (subresource === 'binding' || (target.type === 'resource' && target.kind.kind === 'Binding')) return 'bound'
  return target.verb === 'patch' ? 'patched' : 'updated'
}

/** A cause arrives only in an actor message, so a client on the network cannot forge one. */
function addWriter(record: Mutable<WriteRecord>, { call, old, object }: Change): void {
  const { sender } = call
  if (isInternal(call)) {
    record.reason = 'maintained by the API server'
  } else if (sender && !actsForUser(sender)) {
    const { trigger, read, basis, fields, reason } = sender.cause ?? {}
    record.trigger = trigger
    record.read = read
    record.basis = basis
    record.fields = fields
    record.reason = reason?.slice(0, reasonLengthMax)
    if (!basis && trigger?.source?.list === 'start' && sender.incarnation > 1) record.afterRestart = true
  } else {
    record.outside = true
    record.manager = call.query.get('fieldManager')?.slice(0, nameLengthMax) || undefined
    const owners = old ? undefined : object?.metadata.ownerReferences
    const owner = owners?.find(({ controller }) => controller) ?? owners?.[0]
    if (!owner) return
    const [group = '', kind = '', name = '', uid = ''] = [parseApiVersion(owner.apiVersion)?.group, owner.kind, owner.name, owner.uid].map(
      (text) => text?.slice(0, nameLengthMax),
    )
    record.owner = { group, kind, name, uid }
  }
}

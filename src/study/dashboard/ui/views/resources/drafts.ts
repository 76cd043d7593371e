/** The unsaved YAML edits. They are kept by the object's name, so that one outlasts the deletion of its object. */
import type { Edit, Ref } from '../../../protocol/resources.js'
import { useStore } from '../../lib/store.js'
import { askBeforeLeaving, keptStore } from '../../lib/unsaved.js'
import { objectKey } from './model.js'

type Drafts = Readonly<Record<string, Edit | undefined>>

/** A browser writes its storage to disk. */
const withoutSecrets = (all: Drafts): Drafts =>
  Object.fromEntries(Object.entries(all).filter(([, draft]) => draft && !/^kind: Secret$/m.test(draft.original)))

const drafts = keptStore<Drafts>('troupe.edits', {}, withoutSecrets)

export const isEdited = (draft: Edit | undefined): boolean => draft?.edited !== draft?.original

askBeforeLeaving(() => Object.values(drafts.value).some(isEdited))

/** A Secret's masked and revealed forms have separate drafts. */
export function useDraft(target: Ref, reveal: boolean): [Edit | undefined, (draft: Edit | undefined) => void] {
  const key = `${target.type} ${objectKey(target)} ${reveal}`
  return [useStore(drafts)[key], (draft) => drafts.set({ ...drafts.value, [key]: draft })]
}

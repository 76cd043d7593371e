import type { ComponentChildren } from 'preact'
import { Action } from './action.js'
import { Dialog } from './basics.js'

interface ConfirmProps {
  title: string
  /** The label of the button that confirms. */
  verb: string
  run(): unknown
  /** Called after `run` too. */
  onClose(): void
  /** What will be lost. */
  children: ComponentChildren
}

/** Asks before something is deleted or replaced. */
export function Confirm({ title, verb, run, onClose, children }: ConfirmProps) {
  return (
    <Dialog title={title} onClose={onClose}>
      <p>{children}</p>
      <div class="row end">
        <button type="button" onClick={onClose}>
          Cancel
        </button>
        <Action class="danger" run={() => Promise.resolve(run()).finally(onClose)}>
          {verb}
        </Action>
      </div>
    </Dialog>
  )
}

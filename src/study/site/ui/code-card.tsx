/** The lesson's code, the student's edit of it, and the Check button with its result. */
import { useState } from 'preact/hooks'
import { blockedHint } from '../../blocked-code.js'
import { Dialog, Notice } from '../../dashboard/ui/components/basics.js'
import { download } from './download.js'
import { whyUnsaved } from './drafts.js'
import { Editor } from './editor.js'
import { outcomes } from './outcomes.js'
import type { Session, Version } from './session.js'
import { NextLink } from './verdict.js'

interface Props {
  session: Session
}

const unsavedNotices = {
  'storage-full': "This edit is not saved, because the browser's storage is full. Download it to keep it.",
  'other-tab':
    'This edit is not saved, because another tab has saved a different one. Download it to keep it, or discard it to see the other.',
}

export function CodeCard({ session }: Props) {
  const { busy, progress, error } = session.state.value
  const { name, lab } = session.lesson
  const loopHint = busy && blockedHint(progress?.blockedSeconds ?? 0)
  const unsaved = whyUnsaved(name)
  return (
    <section class="card code" aria-label="Code">
      <header>
        <Versions session={session} />
        <button
          type="button"
          class="primary end"
          title="Search for a run that fails (Ctrl+Enter in the editor)"
          disabled={session.awaitsConsent}
          onClick={() => (busy === 'check' ? session.stop() : session.check())}
        >
          {busy === 'check' ? 'Stop the check' : lab ? 'Grade' : 'Check'}
        </button>
      </header>
      <Editor
        value={session.code}
        label="Source code"
        language="javascript"
        readOnly={session.isReadOnly}
        onChange={(code) => session.edit(code)}
        onSubmit={() => session.check()}
      />
      {unsaved && <Notice tone="warn">{unsavedNotices[unsaved]}</Notice>}
      {loopHint && <Notice tone="warn">{loopHint}</Notice>}
      {error ? <Notice>{error}</Notice> : !lab && <CheckOutcome session={session} />}
      <Footer session={session} />
    </section>
  )
}

function Versions({ session }: Props) {
  const { version, draft, linkCode, showsAnswer } = session.state.value
  const offered: [Version, string, unknown][] = [
    ['lesson', 'Original', true],
    ['edited', 'Your edit', draft !== undefined],
    ['fix', 'Fixed', version === 'fix' || (showsAnswer && session.lesson.fixedCode)],
    ['link', 'From the link', version === 'link' || linkCode !== undefined],
  ]
  const versions = offered.filter(([, , isOffered]) => isOffered)
  if (versions.length === 1) return <h2>Code</h2>
  return (
    <fieldset class="segments" aria-label="Version of the code">
      {versions.map(([name, label]) => (
        <button key={name} type="button" aria-pressed={name === version} onClick={() => session.show(name)}>
          {label}
        </button>
      ))}
    </fieldset>
  )
}

function CheckOutcome({ session }: Props) {
  const { busy, progress } = session.state.value
  if (busy === 'check') return <div class="notice accent">Checking… {(progress?.runs ?? 0).toLocaleString('en')} runs so far</div>
  const [result] = session.results
  if (!result) return null
  const { outcome, summary } = result
  return (
    <output class={`notice ${outcomes[outcome].tone}`} aria-label="Check result">
      <strong>{outcomes[outcome].checkTitle}.</strong> <span class="plain">{summary}</span>{' '}
      {outcome === 'passed' && <NextLink session={session} />}
    </output>
  )
}

function Footer({ session }: Props) {
  const { version } = session.state.value
  const [isDiscarding, setDiscarding] = useState(false)
  const discard = (): void => {
    setDiscarding(false)
    void session.discardDraft()
  }
  const readOnlyHint = session.awaitsConsent ? 'This code has not run.' : 'Read-only while you have an edit.'
  const editedHint = whyUnsaved(session.lesson.name) ? 'Not saved.' : 'Saved in this browser.'
  return (
    <footer class="row tight small">
      <span class="muted clip hint">
        {session.isReadOnly ? readOnlyHint : version === 'edited' ? editedHint : 'You can edit this code.'}
      </span>
      <span class="muted clip leave-hint">Esc, then Tab, leaves the editor.</span>
      {version === 'edited' && (
        <button type="button" class="quiet" onClick={() => setDiscarding(true)}>
          Discard
        </button>
      )}
      <button type="button" class="quiet" onClick={() => download(`${session.lesson.name}.mjs`, session.code, 'text/javascript')}>
        Download
      </button>
      {isDiscarding && (
        <Dialog title="Discard your edit?" onClose={() => setDiscarding(false)}>
          <p>This cannot be undone.</p>
          <button type="button" class="danger end" onClick={discard}>
            Discard my edit
          </button>
        </Dialog>
      )}
    </footer>
  )
}

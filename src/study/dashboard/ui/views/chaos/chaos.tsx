import './chaos.css'
import { useState } from 'preact/hooks'
import { messageOf } from '../../../../../base/errors.js'
import type { ChaosApi, RunDetails, RunSummary } from '../../../protocol/chaos.js'
import { Action } from '../../components/action.js'
import { Badge, Card, Empty, Facts, Loaded, Notice, type Tone } from '../../components/basics.js'
import { Confirm } from '../../components/confirm.js'
import { apiClient } from '../../lib/api.js'
import { count, duration, faultList, timeOfDay } from '../../lib/format.js'
import { hrefWith, setParams, useRoute } from '../../lib/router.js'
import { useStore } from '../../lib/store.js'
import { askBeforeLeaving, keptStore } from '../../lib/unsaved.js'
import { examples } from './examples.js'
import { EventLog, Timeline } from './timeline.js'

const chaosApi = apiClient<ChaosApi>('chaos')

const draft = keptStore('troupe.typed-plan', Object.values(examples)[0] ?? '')
const isOwn = (plan: string): boolean => plan.trim() !== '' && !Object.values(examples).includes(plan)
askBeforeLeaving(() => isOwn(draft.value))

const outcomes: Readonly<Record<RunSummary['outcome'], { tone: Tone; text: string }>> = {
  running: { tone: 'accent', text: 'Running. The verdict follows when the plan has ended and the cluster has had time to recover.' },
  passed: { tone: 'ok', text: 'Passed. No acknowledged write was lost, and the checks held.' },
  failed: { tone: 'bad', text: 'Failed.' },
  inconclusive: { tone: 'warn', text: 'Inconclusive. Nothing failed, but the plan did not take full effect.' },
  aborted: { tone: 'neutral', text: 'Aborted.' },
}

export function ChaosView() {
  const { run } = useRoute().params
  const { data: runs = [] } = chaosApi.useCall('runs', {}, { everyMs: 1_000, version: run })
  const shown = run ?? runs[0]?.id
  return (
    <div class="chaos fill">
      <div class="stack">
        <PlanEditor running={runs.find(({ outcome }) => outcome === 'running')} />
        {runs.length > 0 && (
          <Card title="Runs" class="chaos-runs">
            <div class="scroll">
              {runs.map(({ id, name, startedAt, outcome }) => (
                <a key={id} class="choice" href={hrefWith({ run: id })} aria-current={id === shown}>
                  <span class="clip fill">{name}</span>
                  <span class="mono muted">{timeOfDay(startedAt).slice(0, 8)}</span>
                  <Badge tone={outcomes[outcome].tone}>{outcome}</Badge>
                </a>
              ))}
            </div>
          </Card>
        )}
      </div>
      {shown ? (
        <Run id={shown} />
      ) : (
        <Card title="Timeline">
          <Empty title="No runs yet">
            Run a plan to inject its faults into this cluster. A client writes throughout, and its latency appears here beside the faults.
          </Empty>
        </Card>
      )}
    </div>
  )
}

function PlanEditor({ running }: { running: RunSummary | undefined }) {
  const plan = useStore(draft)
  const [problem, setProblem] = useState('')
  const [replacement, setReplacement] = useState<string>()
  const choose = (example = plan) => (isOwn(plan) ? setReplacement(example) : draft.set(example))
  const start = () => {
    setProblem('')
    return chaosApi.call('start', { plan }).then(
      (run) => setParams({ run }),
      (error: unknown) => setProblem(messageOf(error)),
    )
  }
  const button = running ? (
    <Action class="danger" run={() => chaosApi.call('stop', { id: running.id })}>
      Stop
    </Action>
  ) : (
    <Action class="primary" run={start}>
      Run plan
    </Action>
  )
  return (
    <Card title="Plan" class="chaos-plan fill" tools={button}>
      <div class="toolbar stack">
        <select
          aria-label="Example"
          value={Object.keys(examples).find((title) => examples[title] === plan) ?? ''}
          onChange={({ currentTarget }) => choose(examples[currentTarget.value])}
        >
          <option value="" disabled>
            Replace with an example…
          </option>
          {Object.keys(examples).map((title) => (
            <option key={title}>{title}</option>
          ))}
        </select>
      </div>
      <textarea
        class="editor mono"
        aria-label="Plan as YAML"
        spellcheck={false}
        value={plan}
        onInput={({ currentTarget }) => draft.set(currentTarget.value)}
      />
      {problem && <Notice>{problem}</Notice>}
      {replacement && (
        <Confirm title="Replace your plan?" verb="Replace" run={() => draft.set(replacement)} onClose={() => setReplacement(undefined)}>
          The example replaces what you have typed.
        </Confirm>
      )}
    </Card>
  )
}

function Run({ id }: { id: string }) {
  return (
    <div class="stack">
      <Loaded remote={chaosApi.useStream('run', { id })}>
        {(run) => (
          <>
            <Verdict run={run} />
            <Timeline run={run} />
            <EventLog run={run} />
          </>
        )}
      </Loaded>
    </div>
  )
}

function Verdict({ run: { name, outcome, elapsedMs, writes, stillOn, result } }: { run: RunDetails }) {
  const { tone, text } = outcomes[outcome]
  const unsafe = result?.verdict.within === 'unsafe' ? ['The plan has faults that the cluster is not designed to survive.'] : []
  const left = faultList(stillOn.atVerdict)
  const unhealed = left ? [`Still on after the plan: ${left}. This run does not show a full recovery.`] : []
  const lines = [text, ...unhealed, ...(result?.verdict.reasons ?? []), ...unsafe, ...(result?.notes ?? [])]
  const facts = {
    Elapsed: duration(elapsedMs),
    'Writes acknowledged': count(writes.acknowledged),
    'Failed or unknown': count(writes.failed),
    Lost: result?.lost ?? '–',
    'Longest gap': result?.longestGapMs === undefined ? '–' : duration(result.longestGapMs),
  }
  const application = [
    ...Object.entries(result?.application ?? {}).map(([label, value]) => [label.charAt(0).toUpperCase() + label.slice(1), value]),
    ...(result?.probes.map((one) => [`Probe ${one.name} (${one.phase})`, `${one.looks - one.failures}/${one.looks}`]) ?? []),
  ]
  return (
    <Card title="Verdict" class="chaos-verdict" tools={<span class="muted">{name}</span>}>
      <Notice tone={tone === 'ok' && left ? 'warn' : tone}>{lines.join('\n• ')}</Notice>
      {application.length > 0 && (
        <div class="pad">
          <p class="muted">Your application</p>
          <Facts class="stats" of={Object.fromEntries(application)} />
        </div>
      )}
      <div class="pad">
        <p class="muted">Troupe's own test writes to the cluster's store</p>
        <Facts class="stats" of={facts} />
      </div>
    </Card>
  )
}

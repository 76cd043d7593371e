/** Shows one step of a Raft lab's run, with the ring of servers and the log grid of the Raft demo page. */
import { useMemo } from 'preact/hooks'
import { isRecord } from '../../../base/records.js'
import type { TraceRecord } from '../../../kernel/trace/event.js'
import { parseValue, shorten } from '../../../kernel/trace/value.js'
import type { MessageView, ModelRun } from '../../user-actors/model/protocol.js'
import { firstConflict, isCut, type LabServer, missingVariables, serversOf } from '../raft/servers.js'
import { Logs } from './demos/raft-logs.js'
import { Ring, type RingArrow, type RingPacket, type RingServer } from './demos/raft-ring.js'
import { roles } from './demos/raft-tones.js'
import type { Session } from './session.js'
import { formatJson } from './values.js'
import './raft-replay.css'

interface Props {
  run: ModelRun
  session: Session
}

export function RaftReplay({ run, session, isStale }: Props & { isStale: boolean }) {
  // What is drawn depends on the end of the run too, so that panels and colours stay in place while the student steps.
  const end = session.state.value.failure ?? run
  const servers = serversOf(run)
  const all = [...servers, ...serversOf(end)]
  const hasLog = all.some(({ log }) => log !== undefined)
  const hasApplied = all.some(({ applied }) => applied.length > 0)
  const needsLog = session.lesson.lab?.name !== 'raft-election'
  const missing = missingVariables([run, end], needsLog)
  const step = run.steps.at(-1)
  return (
    <section class="raft-replay" aria-label="Replay" inert={isStale}>
      <output class={step?.cost ? 'last-step bad' : 'last-step'} aria-label="Last step" title={step?.text}>
        {step ? step.text : 'The servers have started.'}
      </output>
      <Network run={run} end={end} servers={servers} marked={session.involved} />
      {((hasLog && needsLog) || hasApplied) && (
        <div class="grids">
          {hasLog && <OwnLogs servers={servers} marked={session.involved} />}
          {hasApplied && <Applied servers={servers} marked={session.involved} />}
        </div>
      )}
      {missing.length > 0 && (
        <p class="hint small muted">
          To see more, add these to your <code>expose(() =&gt; ({`{ ${missing.join(', ')} }`}))</code>.
          {missing.includes('role') && " A role is 'follower', 'candidate' or 'leader'; without one, the colours follow announce()."}
          {missing.includes('log') && ' A log is an array of { term, command }.'}
        </p>
      )}
    </section>
  )
}

interface ServersProps {
  servers: readonly LabServer[]
  marked: readonly string[]
}

function OwnLogs({ servers, marked }: ServersProps) {
  const rows = servers.map(({ name, log = [], commit }) => ({ name, log, commit }))
  const omitted = Math.max(...servers.map((server) => server.omitted))
  const legend = omitted > 0 ? `Too long: up to ${omitted} later entries are not shown` : 'Dashed: not known to be committed'
  const conflict = firstConflict(rows.map(({ log, commit }) => log.slice(0, Math.max(0, commit))))
  return <Logs title="Logs" legend={legend} rows={rows} columnsMin={4} marked={marked} conflict={conflict} />
}

function Applied({ servers, marked }: ServersProps) {
  const rows = servers.map(({ name, applied }) => ({ name, log: applied.map((value) => ({ value })), commit: applied.length }))
  const conflict = firstConflict(rows.map(({ log }) => log))
  return <Logs title="Applied" legend="Includes those before a crash" rows={rows} columnsMin={4} marked={marked} conflict={conflict} />
}

/** Returns a message's kind: its `type` or `kind` field, or else its method. Some solutions send all messages to one handler. */
function kindOf({ method = '', value = '' }: { readonly method?: string; readonly value?: string }): string {
  const content = parseValue(value)
  const type = isRecord(content) && !('key' in content) ? (content['type'] ?? content['kind']) : undefined
  return shorten(typeof type === 'string' ? type : method, 24)
}

/**
 * The styles of the kinds of message, assigned in the order of first use. Each colour comes filled and then hollow, so a request and its
 * response usually share a colour.
 */
const looks = ['warn', 'ok', 'accent', 'info'].flatMap((tone) => [false, true].map((isHollow) => ({ tone, isHollow })))
const otherLook = { tone: 'neutral', isHollow: false }

function Network({ run, end, servers, marked }: ServersProps & { run: ModelRun; end: ModelRun }) {
  const actors = run.actors.map(({ name }) => name)
  const kinds = useMemo(() => {
    const sent = end.trace.records.filter(
      ({ kind, actor, peer = '' }) => kind === 'sent' && actors.includes(actor) && actors.includes(peer),
    )
    const isOfClient = ({ actor, peer }: TraceRecord): number =>
      Number(servers.filter(({ name }) => name === actor || name === peer).length < 2)
    return [...new Set(sent.sort((a, b) => isOfClient(a) - isOfClient(b)).map(kindOf))]
  }, [end])
  const packetOf = (message: MessageView, id: number): RingPacket => {
    const { from, to, method, value } = message
    // The oldest message of a link is nearest to its receiver.
    const link = run.inFlight.filter((one) => one.from === from && one.to === to)
    const progress = (0.7 * (link.length - link.indexOf(message))) / (link.length + 1)
    return {
      id,
      from,
      to,
      progress,
      ...(looks[kinds.indexOf(kindOf(message))] ?? otherLook),
      title: `${from} → ${to} ${method} ${formatJson(value)}`,
    }
  }
  const arrows = arrowsOf(run)
  return (
    <Ring
      servers={servers.map((server) => ringServer(server, servers, marked.includes(server.name)))}
      clients={actors.filter((name) => !servers.some((server) => server.name === name))}
      marked={marked}
      isCut={(one, other) => isCut(run, one, other)}
      packets={run.inFlight.map(packetOf)}
      arrows={arrows}
    >
      {looks.slice(0, kinds.length).map(({ tone, isHollow }, i) => (
        <span key={kinds[i]}>
          <span class={`dot ${tone} ${isHollow ? 'hollow' : ''}`} /> {kinds[i]}
        </span>
      ))}
      <span>→ delivered</span>
      <span class="bad toned">✕ lost</span>
      {marked.length > 0 && <span class="bad toned">◯ involved</span>}
    </Ring>
  )
}

function arrowsOf({ steps, actors, lastMessage, lost = [] }: ModelRun): RingArrow[] {
  const step = steps.at(-1)
  const arrows = lost.map(({ from, to }) => ({ from, to, isLost: true }))
  if (!lastMessage || step?.type === 'duplicate') return arrows
  const wasDown = !step?.crashPoint && actors.some(({ name, up }) => name === lastMessage.to && !up)
  return [...arrows, { ...lastMessage, isLost: step?.type === 'drop' || wasDown }]
}

/** Describes a server for the ring. If the solution exposes no term or role, they are taken from the server's last announcement. */
function ringServer(server: LabServer, servers: readonly LabServer[], isMarked: boolean): RingServer {
  const { name, status, role, announced, term = announced?.term, votedFor, votes, isCutOff } = server
  const leader = announced?.term === term ? announced?.leader : undefined
  const labels = [
    status === 'running' ? role && (role === 'notLeader' ? 'not leader' : roles[role].label) : status,
    votedFor && `voted for ${votedFor}`,
    ...(leader ? [`announced ${leader}`] : isMarked && announced ? [`announced ${announced.leader}`, `for term ${announced.term}`] : []),
  ].filter((label) => typeof label === 'string')
  const announcedRole = leader === undefined ? undefined : leader === name ? 'leader' : 'follower'
  const showsVotes = votes !== undefined && (role === 'candidate' || role === 'leader')
  // Many solutions leave their own vote out of the set, and add one to its size.
  const voters = [...(votes ?? []), ...(votedFor === name ? [name] : [])]
  return {
    ...{ name, term, isCutOff, labels },
    role: status !== 'running' ? 'stopped' : role === 'notLeader' ? 'follower' : (role ?? announcedRole),
    votes: showsVotes ? servers.map((voter) => voters.includes(voter.name) || undefined) : [],
  }
}

/** Each server's role, term, vote and timer, with the buttons that act on it. */
import type { ServerView } from '../../../playground/demos/raft/view.js'
import { ActionButton } from './frame.js'
import { roles } from './raft-tones.js'

type Act = (type: string, target: string) => void

export function Servers({ servers, act }: { servers: readonly ServerView[]; act: Act }) {
  return (
    <section class="card raft-servers" aria-label="Servers">
      <table class="table">
        <thead>
          <tr>
            {['Server', 'Role', 'Term', 'Voted for', 'Timer', 'Actions'].map((name) => (
              <th key={name}>{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {servers.map((server) => (
            <Row key={server.id} server={server} act={act} />
          ))}
        </tbody>
      </table>
    </section>
  )
}

function Row({ server: { name, role, term, votedFor, timer, isCutOff }, act }: { server: ServerView; act: Act }) {
  const isStopped = role === 'stopped'
  const button = (type: string, label: string, title: string, isDisabled = false) => (
    <ActionButton {...{ label, title, isDisabled }} target={name} onClick={() => act(type, name)} />
  )
  return (
    <tr>
      <th scope="row">{name}</th>
      <td class="role">
        <span class={`badge ${roles[role].tone}`}>{roles[role].label}</span>
      </td>
      <td>{term}</td>
      <td>{votedFor ?? '–'}</td>
      <td class="timer">{timer ? `${role === 'leader' ? 'heartbeat' : 'election'} in ${timer.leftMs} ms` : '–'}</td>
      <td class="actions">
        {button('write', 'Write', "Send it a client's write. A follower forwards that to its leader", isStopped)}
        {button('timeout', 'Time out', 'Let its election timer expire now', isStopped || role === 'leader')}
        {isCutOff
          ? button('rejoin', 'Rejoin', 'End its partition')
          : button('cut', 'Cut off', 'It reaches only the other servers that are cut off')}
        {isStopped ? button('start', 'Start', 'It starts as a follower') : button('stop', 'Stop', 'It keeps only what is on its disk')}
      </td>
    </tr>
  )
}

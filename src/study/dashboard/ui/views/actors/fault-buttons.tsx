import type { ActorAction } from '../../../protocol/actors.js'
import { Action } from '../../components/action.js'
import { clusterApi } from '../../lib/cluster.js'
import { plural } from '../../lib/format.js'
import { actorsApi, faultsOn, type Identity } from './model.js'

const actions: readonly { action: ActorAction; label: string; done: string; title: string }[] = [
  { action: 'kill', label: 'Kill', done: 'Killed', title: 'End the thread. Its supervisor restarts it' },
  { action: 'hang', label: 'Hang', done: 'Blocked', title: 'Block the event loop until the watchdog ends the thread' },
  { action: 'pause', label: 'Pause', done: 'Paused', title: 'Suspend messages and timers until healed' },
  { action: 'partition', label: 'Partition', done: 'Partitioned', title: 'Cut it off from all running actors until healed' },
]

export function FaultButtons({ actor }: { actor: Identity }) {
  const { name } = actor
  const faults = faultsOn(actor)
  const heal = () => Promise.all(faults.map(({ id }) => clusterApi.call('heal', { id })))
  return (
    <div class="row tight">
      {actions.map(({ action, label, done, title }) => (
        <Action
          key={action}
          class={action === 'kill' ? 'danger' : ''}
          title={title}
          done={`${done} ${name}`}
          run={() => actorsApi.call('act', { name, action })}
        >
          {label}
        </Action>
      ))}
      <Action
        class={faults.length > 0 ? 'primary' : ''}
        disabled={faults.length === 0}
        done={`Healed ${plural(faults.length, 'fault')} of ${name}`}
        run={heal}
      >
        Heal
      </Action>
    </div>
  )
}

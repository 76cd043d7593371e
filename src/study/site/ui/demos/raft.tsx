/** The store's Raft in slow motion. */
import { useState } from 'preact/hooks'
import { Card } from '../../../dashboard/ui/components/basics.js'
import { raftDemo } from '../../../playground/demos/raft/demo.js'
import { nameOf } from '../../../playground/demos/raft/server.js'
import type { PacketView, RaftView } from '../../../playground/demos/raft/view.js'
import type { PageProps } from '../../cluster/page.js'
import { DemoFrame } from './frame.js'
import { DemoPlayer } from './player.js'
import { Logs } from './raft-logs.js'
import { Messages } from './raft-messages.js'
import { Ring, type RingPacket } from './raft-ring.js'
import { Servers } from './raft-servers.js'
import { toneOf } from './raft-tones.js'
import './raft.css'

const player = new DemoPlayer(raftDemo, 0.03)
const act = (type: string, target = ''): void => player.act({ type, target })

const hint = "These servers run the Raft code of Troupe's store. Press Play: the first whose timer runs out starts an election."
const logsLegend = "A box has an entry's term and value. Dashed: not known to be committed. ▸ The leader's next index"

export function RaftPage(props: PageProps) {
  return (
    <DemoFrame {...props} player={player} name="raft" speeds={[0.003, 0.01, 0.03, 0.1, 0.3, 1]} hint={hint}>
      {({ view, link }) => <Panels view={view} at={link.at + player.fractionMs} />}
    </DemoFrame>
  )
}

function Panels({ view, at }: { view: RaftView; at: number }) {
  // The selection is kept as a message object and not as an id, because another run uses the same ids for other messages.
  const [chosen, choose] = useState<PacketView>()
  const selected = view.packets.find(({ message }) => message === chosen?.message)?.id
  const select = (id: number): void => {
    player.send({ type: 'pause' })
    choose(view.packets.find((packet) => packet.id === id))
  }
  const split = (
    <button
      type="button"
      class="small"
      title="End the leader's term, and let several servers time out together"
      onClick={() => act('split')}
    >
      Force a split vote
    </button>
  )
  return (
    <>
      <Card title="Network" class="raft-network" tools={split}>
        <Network view={view} at={at} selected={selected} onSelect={select} />
      </Card>
      <Messages packets={view.packets} selected={selected} onSelect={select} onDrop={(id) => act('drop', String(id))} />
      <Servers servers={view.servers} act={act} />
      <Logs title="Logs" legend={logsLegend} rows={view.servers} columnsMin={12} />
    </>
  )
}

interface NetworkProps {
  view: RaftView
  at: number
  selected: number | undefined
  onSelect(id: number): void
}

function Network({ view: { servers, packets }, at, selected, onSelect }: NetworkProps) {
  const cutOff = servers.filter(({ isCutOff }) => isCutOff).map(({ name }) => name)
  const ringPacket = (packet: PacketView): RingPacket => {
    const { id, message, sentAt, arrivesAt, route, summary } = packet
    return {
      id,
      from: nameOf(message.from),
      to: nameOf(message.to),
      progress: (at - sentAt) / (arrivesAt - sentAt),
      tone: toneOf(packet),
      isHollow: message.type.endsWith('Response'),
      title: `${route} ${message.type}: ${summary}`,
    }
  }
  return (
    <Ring
      servers={servers.map((server) => ({ ...server, labels: [server.role === 'preCandidate' ? 'pre-vote' : server.role] }))}
      isCut={(one, other) => cutOff.includes(one) !== cutOff.includes(other)}
      packets={packets.map(ringPacket)}
      selected={selected}
      onSelect={onSelect}
    >
      {Object.entries({ warn: 'vote', ok: 'append', neutral: 'heartbeat', bad: 'refusal' }).map(([tone, label]) => (
        <span key={tone}>
          <span class={`dot ${tone}`} /> {label}
        </span>
      ))}
      <span>○ response</span>
      <span>Arc: election timer</span>
    </Ring>
  )
}

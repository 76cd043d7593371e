/** The store's Raft in slow motion. */
import { useState } from 'preact/hooks'
import { Card } from '../../../../dashboard/ui/components/basics.js'
import { raftDemo } from '../../../playground/demos/raft/demo.js'
import type { PacketView, RaftView } from '../../../playground/demos/raft/view.js'
import type { PageProps } from '../../cluster/page.js'
import { DemoFrame } from './frame.js'
import { DemoPlayer } from './player.js'
import { Logs } from './raft-logs.js'
import { Messages } from './raft-messages.js'
import { Ring } from './raft-ring.js'
import { Servers } from './raft-servers.js'
import './raft.css'

const player = new DemoPlayer(raftDemo, 0.03)
const act = (type: string, target = ''): void => player.act({ type, target })

const hint = "These servers run the Raft code of Troupe's store. Press Play: the first whose timer runs out starts an election."

export function RaftPage(props: PageProps) {
  return (
    <DemoFrame {...props} player={player} name="raft" speeds={[0.003, 0.01, 0.03, 0.1, 0.3, 1]} hint={hint}>
      {({ view, link }) => <Panels view={view} at={link.at + player.fractionMs} />}
    </DemoFrame>
  )
}

function Panels({ view, at }: { view: RaftView; at: number }) {
  // Another run uses the same ids for other messages.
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
        <Ring view={view} at={at} selected={selected} onSelect={select} />
      </Card>
      <Messages packets={view.packets} selected={selected} onSelect={select} onDrop={(id) => act('drop', String(id))} />
      <Servers servers={view.servers} act={act} />
      <Logs servers={view.servers} />
    </>
  )
}

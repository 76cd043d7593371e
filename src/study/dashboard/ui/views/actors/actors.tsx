import './actors.css'
import { type ActorNode, actorsIn } from '../../../protocol/actors.js'
import { Card, Empty, Facts, Loaded } from '../../components/basics.js'
import { count } from '../../lib/format.js'
import { useRoute } from '../../lib/router.js'
import { ActorDetails } from './details.js'
import { MessageFlow } from './flow.js'
import { actorsApi } from './model.js'
import { SupervisionTree } from './tree.js'

export function ActorsView() {
  return <Loaded remote={actorsApi.useStream('tree', {})}>{(root) => <Panels root={root} />}</Loaded>
}

function Panels({ root }: { root: ActorNode }) {
  const actors = actorsIn(root)
  const name = useRoute().params['actor'] ?? (actors.find(({ role }) => role === 'apiserver') ?? actors[0])?.name ?? ''
  const actor = actors.find((one) => one.name === name)
  const total = (of: (actor: ActorNode) => number | boolean | null | undefined) =>
    actors.reduce((sum, one) => sum + Number(of(one) ?? 0), 0)
  const totals = {
    Running: count(total(({ state }) => state === 'running')),
    Dormant: count(total(({ state }) => state === 'dormant')),
    Restarts: count(total(({ restarts }) => restarts)),
    'Messages/s': count(total(({ sample }) => sample?.rate)),
    Queued: count(total(({ sample }) => sample?.mailbox)),
  }
  return (
    <div class="actors fill">
      <SupervisionTree root={root} selected={name} />
      <Card title="Message flow" class="actor-flow" tools={<span class="muted">Dot size shows the rate</span>}>
        <div class="toolbar">
          <Facts class="stats" of={totals} />
        </div>
        <MessageFlow actors={actors} selected={name} />
      </Card>
      {actor ? (
        <ActorDetails key={name} actor={actor} actors={actors} />
      ) : (
        <Card title={name}>
          <Empty title="No such actor">Choose one in the tree.</Empty>
        </Card>
      )}
    </div>
  )
}

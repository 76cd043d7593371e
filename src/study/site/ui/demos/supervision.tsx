/** The cluster's supervisor over a small tree: restart, back-off and escalation. */

import type { SupervisorSpec } from '../../../../kernel/supervision/child-spec.js'
import { Card } from '../../../dashboard/ui/components/basics.js'
import { type NodeView, supervisionDemo } from '../../../playground/demos/supervision/demo.js'
import { seconds } from '../../../playground/demos/supervision/history.js'
import type { PageProps } from '../../cluster/page.js'
import { ActionButton, DemoFrame } from './frame.js'
import { DemoPlayer } from './player.js'
import { Lifelines, stateTones } from './supervision-lifelines.js'
import './supervision.css'

const player = new DemoPlayer(supervisionDemo, 1)

const hint =
  "This is the supervisor that restarts Troupe's components. Crash a worker to see a restart. Break one to see the back-off grow until shop gives up."

export function SupervisionPage(props: PageProps) {
  return (
    <DemoFrame {...props} player={player} name="supervision" speeds={[0.1, 0.3, 1, 3, 10]} hint={hint}>
      {({ view, link: { at } }) => (
        <>
          <Card
            title="Supervision tree"
            class="supervision-tree"
            tools={<small class="muted">Children start from left to right. # counts the starts</small>}
          >
            <ul>
              <Subtree node={view} />
            </ul>
          </Card>
          <Lifelines root={view} at={at} />
        </>
      )}
    </DemoFrame>
  )
}

function Subtree({ node }: { node: NodeView }) {
  const { name, state, spec, incarnation, children } = node
  return (
    <li>
      <fieldset class={`node ${spec.type} ${stateTones[state]}`} aria-label={name}>
        <span>
          <strong>{name}</strong> <span class="muted">#{incarnation}</span>
        </span>
        <span class="toned">{stateText(node)}</span>
        {spec.type === 'supervisor' ? <Limit spec={spec} used={node.recentRestarts} /> : <Buttons node={node} />}
      </fieldset>
      {children.length > 0 && (
        <ul>
          {children.map((child) => (
            <Subtree key={child.name} node={child} />
          ))}
        </ul>
      )}
    </li>
  )
}

function stateText({ state, spans }: NodeView): string {
  const delayMs = spans.at(-1)?.delayMs
  return delayMs === undefined ? state : `${state}, ${seconds(delayMs)}`
}

function Limit({ spec: { strategy, intensity, periodMs }, used }: { spec: SupervisorSpec; used: number }) {
  return (
    <>
      <small class="muted">{strategy}</small>
      <small class={used > intensity ? 'bad toned' : ''}>
        {Array.from({ length: intensity }, (_, i) => (
          <span key={i} class={`dot ${i < used ? 'warn' : 'neutral'}`} />
        ))}{' '}
        {used} of {intensity} restarts in {seconds(periodMs)}
      </small>
    </>
  )
}

function Buttons({ node: { name: target, state, isBroken } }: { node: NodeView }) {
  const button = (label: string, title: string, isDisabled = false) => (
    <ActionButton {...{ label, target, title, isDisabled }} onClick={() => player.act({ type: label.toLowerCase(), target })} />
  )
  return (
    <span class="row tight" data-broken={isBroken}>
      {button('Crash', 'It throws an error once', state !== 'running')}
      {isBroken ? button('Repair', 'It stops crashing') : button('Break', 'It crashes after every start, until you repair it')}
    </span>
  )
}

/** The tabs that every kind has, apart from YAML. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { OwnerNode, Seen } from '../../../protocol/resources.js'
import { Action } from '../../components/action.js'
import { Badge, Empty, Facts, Loaded } from '../../components/basics.js'
import { age, count } from '../../lib/format.js'
import { href } from '../../lib/router.js'
import { objectKey, resourcesApi, statusTone, type TabProps } from './model.js'

type Entries = readonly (readonly [string, ComponentChildren])[]

export function Overview(props: TabProps) {
  const { summary, labels, conditions, containers = [], secret = {}, replicas, hasPods } = props.object
  const known = Object.entries({ Namespace: props.target.namespace, ...summary }).filter(
    ([name, text]) => name !== 'Name' && text && text !== '<none>',
  )
  const sections: Readonly<Record<string, Entries>> = {
    Summary: known.map(([name, text]) => [name, name === 'Status' ? <Badge tone={statusTone(text)}>{text}</Badge> : text]),
    Data: Object.entries(secret).map(([key, value]) => [key, <pre key={key}>{value}</pre>]),
    Containers: containers.map(({ name, image }) => [name, image]),
    Conditions: conditions.map(({ type, status, message }) => [
      type,
      <>
        <Badge tone={status === 'True' ? 'accent' : 'neutral'}>{status}</Badge> {message}
      </>,
    ]),
    Labels: Object.entries(labels),
  }
  return (
    <div class="scroll">
      {replicas !== undefined && <Scale {...props} />}
      {hasPods && <Pods {...props} />}
      {Object.entries(sections).map(
        ([title, entries]) =>
          entries.length > 0 && (
            <div key={title} class="section">
              <h3>{title}</h3>
              <Facts of={Object.fromEntries(entries)} />
            </div>
          ),
      )}
    </div>
  )
}

function Scale({ target, object, refresh }: TabProps) {
  // `seen` is from when the typing began. After a conflict has been reported, the version on screen counts.
  const [typed, setTyped] = useState<{ readonly text: string; readonly seen?: Seen }>()
  const { text = String(object.replicas), seen = object.seen } = typed ?? {}
  const isChanged = text !== '' && Number(text) !== object.replicas
  const scale = async () => {
    setTyped({ text })
    await resourcesApi.call('scale', { ...target, seen, replicas: Number(text) }).finally(refresh)
    setTyped(undefined)
  }
  return (
    <form class="toolbar row">
      <label>
        Replicas <input type="number" min="0" value={text} onInput={({ currentTarget }) => setTyped({ text: currentTarget.value, seen })} />
      </label>
      <Action submit disabled={!isChanged} done={`Scaled ${target.name} to ${text}`} run={scale}>
        Scale
      </Action>
      {isChanged && <span class="muted">Currently {object.replicas}</span>}
    </form>
  )
}

function Pods({ target }: TabProps) {
  return (
    <section class="section" aria-label="Pods">
      <h3>Pods</h3>
      <Loaded remote={resourcesApi.useCall('pods', target, { everyMs: 1_500 })}>
        {({ pods, hasMore }) => (
          <div class="pods">
            {pods.map((pod) => (
              <a key={objectKey(pod)} class="choice" href={href('resources', { type: 'pods', object: objectKey(pod) })}>
                <span class="clip fill">{pod.namespace === target.namespace ? pod.name : objectKey(pod)}</span>
                <span class="muted">{pod.ready} ready</span>
                <Badge tone={statusTone(pod.status)}>{pod.status}</Badge>
              </a>
            ))}
            {pods.length === 0 && <p class="choice muted">None</p>}
            {hasMore && <p class="choice muted">Only the first {pods.length} are listed.</p>}
          </div>
        )}
      </Loaded>
    </section>
  )
}

export function Owners({ target }: TabProps) {
  return (
    <Loaded remote={resourcesApi.useCall('owners', target, { everyMs: 10_000 })}>
      {(roots) =>
        roots.some(({ children }) => children.length > 0) ? (
          <ul class="owners scroll pad" aria-label="Owner tree">
            {roots.map((root) => (
              <Owner node={root} />
            ))}
          </ul>
        ) : (
          <Empty title="No owners and no dependents" />
        )
      }
    </Loaded>
  )
}

function Owner({ node }: { node: OwnerNode }) {
  const { type, kind, name, status, isSubject, children, omitted } = node
  return (
    <li>
      <a class="choice" href={href('resources', { type, object: objectKey(node) })} aria-current={isSubject}>
        <span class="muted">{kind}</span>
        <span class="clip fill">{name}</span>
        {status && <Badge tone={statusTone(status)}>{status}</Badge>}
      </a>
      <ul>
        {children.map((child) => (
          <Owner node={child} />
        ))}
        {omitted > 0 && <li class="pad muted">{count(omitted)} more</li>}
      </ul>
    </li>
  )
}

export function Events({ target }: TabProps) {
  return (
    <Loaded remote={resourcesApi.useCall('events', target, { everyMs: 2_000 })}>
      {(events) =>
        events.length === 0 ? (
          <Empty title="No recent events" />
        ) : (
          <div class="scroll">
            {events.map((event) => (
              <div class="section">
                <div class="row">
                  <Badge tone={event.isWarning ? 'warn' : 'neutral'}>{event.reason}</Badge>
                  <span class="muted end">
                    {event.count > 1 && `${event.count} times, last `}
                    {age(event.at)} ago
                  </span>
                </div>
                <p>{event.message}</p>
              </div>
            ))}
          </div>
        )
      }
    </Loaded>
  )
}

/** The Links tab of an object: the objects that its fields refer to, and the fields of other objects that refer to it. */
import type { LinkedObject, LinkList, ObjectLink } from '../../../protocol/resources.js'
import { Badge, Empty, Loaded, Notice, type Tone } from '../../components/basics.js'
import { count } from '../../lib/format.js'
import { href } from '../../lib/router.js'
import { objectKey, resourcesApi, type TabProps } from './model.js'

const badges: Readonly<Record<ObjectLink['state'], readonly [Tone, string] | undefined>> = {
  ok: undefined,
  broken: ['bad', 'Broken'],
  doubtful: ['warn', 'Possibly broken'],
  optional: ['neutral', 'Optional'],
  unknown: ['neutral', 'Not checked'],
}

export function Links({ target }: TabProps) {
  return (
    <Loaded remote={resourcesApi.useCall('links', target, { everyMs: 10_000 })}>
      {({ outgoing, incoming, unread }) => (
        <div class="scroll">
          {unread.length > 0 && <Notice tone="warn">These kinds could not be listed: {unread.join(', ')}</Notice>}
          <List title="Refers to" list={outgoing} home={target.namespace} />
          <List title="Referred to by" list={incoming} home={target.namespace} />
          {outgoing.links.length + incoming.links.length === 0 && <Empty title="No links from or to this object" />}
        </div>
      )}
    </Loaded>
  )
}

function List({ title, list: { links, omitted }, home }: { title: string; list: LinkList; home: string }) {
  if (links.length === 0) return null
  return (
    <section class="section" aria-label={title}>
      <h3>{title}</h3>
      <ul class="object-links">
        {links.map((link) => (
          <Link link={link} home={home} />
        ))}
        {omitted > 0 && <li class="muted">{count(omitted)} more</li>}
      </ul>
    </section>
  )
}

function Link({ link: { field, value, state, problem, objects, omitted, nearest }, home }: { link: ObjectLink; home: string }) {
  const [tone, text] = badges[state] ?? []
  const anchors = (all: readonly LinkedObject[]) =>
    all.map((one) => (
      <a href={href('resources', { type: one.type, object: objectKey(one), tab: 'Links' })}>
        {one.kind} {one.namespace === home ? one.name : objectKey(one)}
      </a>
    ))
  return (
    <li>
      <div>
        {tone && <Badge tone={tone}>{text}</Badge>}
        {objects.length > 0 ? anchors(objects) : <span>{value}</span>}
        {omitted > 0 && <span class="muted">and {count(omitted)} more</span>}
      </div>
      <code class="muted">{field}</code>
      {problem && <p>{problem}</p>}
      {nearest.length > 0 && (
        <div>
          <span class="muted">See</span>
          {anchors(nearest)}
        </div>
      )}
    </li>
  )
}

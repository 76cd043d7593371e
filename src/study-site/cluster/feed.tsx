/** Who did what, oldest first. It follows the end unless the user has scrolled up since their last action. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { Card, Empty } from '../../dashboard/ui/components/basics.js'
import type { Entry } from '../../playground/feed.js'
import type { View } from '../../playground/view.js'
import { select, send } from './connection.js'
import { formatTime } from './controls.js'
import { labelOf } from './objects.js'

export function Feed({ view: { feed, earlier, lastAction } }: { view: View }) {
  const list = useRef<HTMLOListElement>(null)
  const isFollowing = useRef(true)
  useLayoutEffect(() => {
    isFollowing.current = true
  }, [lastAction?.at])
  useLayoutEffect(() => {
    if (isFollowing.current) list.current?.scrollTo(0, list.current.scrollHeight)
  }, [earlier + feed.length])
  const onScroll = ({ currentTarget: { scrollTop, clientHeight, scrollHeight } }: { currentTarget: HTMLElement }): void => {
    isFollowing.current = scrollTop + clientHeight > scrollHeight - 8
  }
  return (
    <Card title="Feed" class="cluster-feed" tools={<small class="muted">Select an object to ask why, or a time to rewind</small>}>
      {feed.length === 0 && <Empty title="No writes yet">Every write appears here, except heartbeats and Events.</Empty>}
      {feed.length > 0 && (
        <ol class="scroll" ref={list} onScroll={onScroll}>
          {earlier > 0 && <li class="cluster-none">Rewind to see {earlier} earlier lines</li>}
          {feed.map((entry, i) => (
            <Line key={earlier + i} entry={entry} />
          ))}
        </ol>
      )}
    </Card>
  )
}

function Line({ entry }: { entry: Entry }) {
  const isBad = entry.type === 'action' ? entry.output?.some(({ ok }) => !ok) : entry.type === 'actor' && entry.isDown
  const who = entry.type === 'action' ? 'you' : entry.actor
  return (
    <li class={`is-${entry.type} ${isBad ? 'bad' : entry.type === 'actor' ? 'ok' : ''}`}>
      <button type="button" class="plain muted" title="Rewind to this moment" onClick={() => send({ type: 'seek', at: entry.at })}>
        {formatTime(entry.at)}
      </button>
      <span class="clip who" title={who}>
        {who}
      </span>
      {entry.type === 'write' ? (
        <span class="clip" title={entry.detail}>
          {entry.verb}{' '}
          <button type="button" class="plain link" onClick={() => select(entry.object)}>
            {entry.object.kind} {labelOf(entry.object)}
          </button>{' '}
          <span class="muted">{entry.detail}</span>
        </span>
      ) : (
        <span>
          {entry.text}
          {entry.type === 'action' && isBad && ' (failed)'}
        </span>
      )}
    </li>
  )
}

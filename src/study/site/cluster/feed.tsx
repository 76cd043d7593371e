/** Who did what, oldest first. It follows the end unless the user has scrolled up since their last action. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { Card, Empty } from '../../dashboard/ui/components/basics.js'
import { useSize } from '../../dashboard/ui/lib/size.js'
import type { Entry } from '../../playground/feed.js'
import type { View } from '../../playground/view.js'
import { select, send } from './connection.js'
import { formatTime } from './controls.js'
import { labelOf } from './objects.js'

export function Feed({ view: { feed, earlier, lastAction } }: { view: View }) {
  return (
    <Card title="Feed" class="cluster-feed" tools={<small class="muted">Select an object to ask why, or a time to rewind</small>}>
      {feed.length === 0 && <Empty title="No writes yet">Every write appears here, except heartbeats and Events.</Empty>}
      {feed.length > 0 && (
        <FeedList earlier={earlier} lastAction={lastAction?.at}>
          {feed.map((entry, i) => (
            <Line key={earlier + i} entry={entry} />
          ))}
        </FeedList>
      )}
    </Card>
  )
}

/** `lastAction` is any value that changes with each action. */
export function FeedList({ earlier, lastAction, children }: { earlier: number; lastAction: unknown; children: ComponentChildren[] }) {
  const list = useRef<HTMLOListElement>(null)
  const { height } = useSize(list)
  const isFollowing = useRef(true)
  useLayoutEffect(() => {
    isFollowing.current = true
  }, [lastAction])
  useLayoutEffect(() => {
    if (isFollowing.current) list.current?.scrollTo(0, list.current.scrollHeight)
  }, [earlier + children.length, height])
  const onScroll = ({ currentTarget: { scrollTop, clientHeight, scrollHeight } }: { currentTarget: HTMLElement }): void => {
    isFollowing.current = scrollTop + clientHeight > scrollHeight - 8
  }
  return (
    <ol class="scroll" ref={list} onScroll={onScroll}>
      {earlier > 0 && <li class="cluster-none">Rewind to see {earlier} earlier lines</li>}
      {children}
    </ol>
  )
}

interface LineProps {
  class: string
  at: number
  who: string
  onRewind(): void
  children: ComponentChildren
}

export function FeedLine({ class: name, at, who, onRewind, children }: LineProps) {
  return (
    <li class={name}>
      <button type="button" class="plain muted" title="Rewind to this moment" onClick={onRewind}>
        {formatTime(at)}
      </button>
      <span class="clip who" title={who}>
        {who}
      </span>
      {children}
    </li>
  )
}

function Line({ entry }: { entry: Entry }) {
  const { type, at } = entry
  const isBad = type === 'action' ? entry.output?.some(({ ok }) => !ok) : type === 'actor' && entry.isDown
  const name = type === 'raft' ? `is-remark ${entry.tone}` : `is-${type} ${isBad ? 'bad' : type === 'actor' ? 'ok' : ''}`
  return (
    <FeedLine class={name} at={at} who={type === 'action' ? 'you' : entry.actor} onRewind={() => send({ type: 'seek', at })}>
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
    </FeedLine>
  )
}

/** The messages in flight. The selected one shows all its fields. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { Card } from '../../../dashboard/ui/components/basics.js'
import type { PacketView } from '../../../playground/demos/raft/view.js'
import { ActionButton } from './frame.js'
import { toneOf } from './raft-tones.js'

interface Props {
  packets: readonly PacketView[]
  selected: number | undefined
  onSelect(id: number): void
  onDrop(id: number): void
}

export function Messages({ packets, selected, onSelect, onDrop }: Props) {
  const list = useRef<HTMLUListElement>(null)
  const hadFocus = list.current?.contains(document.activeElement)
  // When the focused message is removed, its buttons go with it. Move the focus to the list, so that keyboard users keep their place.
  useLayoutEffect(() => {
    if (hadFocus && document.activeElement === document.body) list.current?.focus()
  })
  useLayoutEffect(() => void list.current?.querySelector('li:has(p)')?.scrollIntoView({ block: 'nearest' }), [selected])
  return (
    <Card title="Messages in flight" class="raft-messages" tools={<small class="muted">Select one to pause and read it</small>}>
      <ul class="scroll" ref={list} tabIndex={-1}>
        {packets.length === 0 && <li class="muted">None. Step runs to the next one.</li>}
        {packets.map((packet) => (
          <li key={packet.id}>
            <button type="button" class="plain clip" aria-expanded={packet.id === selected} onClick={() => onSelect(packet.id)}>
              {packet.route} <strong class={`toned ${toneOf(packet)}`}>{packet.message.type}</strong>{' '}
              <span class="muted">{packet.summary}</span>
            </button>
            <ActionButton
              label="Drop"
              target={`${packet.message.type} ${packet.route}`}
              title="It never arrives"
              onClick={() => onDrop(packet.id)}
            />
            {packet.id === selected && <p class="mono">{packet.fields}</p>}
          </li>
        ))}
      </ul>
    </Card>
  )
}

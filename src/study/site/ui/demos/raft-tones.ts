/** The Raft page's colours, as the theme's tones. */
import type { PacketView, ServerView } from '../../../playground/demos/raft/view.js'

export const roles: Readonly<Record<ServerView['role'], { readonly label: string; readonly tone: string }>> = {
  follower: { label: 'follower', tone: 'info' },
  preCandidate: { label: 'pre-candidate', tone: 'warn' },
  candidate: { label: 'candidate', tone: 'warn' },
  leader: { label: 'leader', tone: 'accent' },
  stopped: { label: 'stopped', tone: 'neutral' },
}

export function toneOf({ message }: PacketView): string {
  if ('reject' in message && message.reject) return 'bad'
  if (message.type.startsWith('heartbeat')) return 'neutral'
  return /vote/i.test(message.type) ? 'warn' : 'ok'
}

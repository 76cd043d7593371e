/** A line of a feed that explains what happened. `text` continues the sentence that `actor` begins. */
export interface Remark {
  readonly actor: string
  readonly text: string
  readonly tone: 'ok' | 'warn' | 'bad' | 'accent' | 'neutral'
}

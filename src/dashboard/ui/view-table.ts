/** The views, in the order of the navigation bar. */
import type { ComponentType } from 'preact'

export interface View {
  /** The VIEW of #/VIEW. */
  readonly id: string
  readonly title: string
  readonly component: ComponentType
}

export const views: readonly View[] = []

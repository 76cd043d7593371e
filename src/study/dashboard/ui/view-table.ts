/** The views, in the order of the navigation bar. */
import type { ComponentType } from 'preact'
import { ActorsView } from './views/actors/actors.js'
import { ChaosView } from './views/chaos/chaos.js'
import { LogsView } from './views/logs/logs.js'
import { RaftView } from './views/raft/raft.js'
import { ResourcesView } from './views/resources/resources.js'
import { StudyView } from './views/study/study.js'
import { TraceView } from './views/trace/trace.js'

export interface View {
  /** The VIEW of #/VIEW. */
  readonly id: string
  readonly title: string
  readonly component: ComponentType
}

export const views: readonly View[] = [
  { id: 'actors', title: 'Actors', component: ActorsView },
  { id: 'raft', title: 'Raft', component: RaftView },
  { id: 'resources', title: 'Resources', component: ResourcesView },
  { id: 'chaos', title: 'Chaos', component: ChaosView },
  { id: 'logs', title: 'Logs', component: LogsView },
  { id: 'study', title: 'Study', component: StudyView },
  { id: 'trace', title: 'Trace', component: TraceView },
]

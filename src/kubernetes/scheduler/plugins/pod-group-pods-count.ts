/** PodGroupPodsCount favours placements in which more of the group's pods fit (plugins/podgrouppodscount). */
import { type PluginFactory, scoreMax } from '../framework/plugin.js'

export const podGroupPodsCount: PluginFactory = () => ({
  name: 'PodGroupPodsCount',
  scorePlacement: ({ placed }, { pods }) => placed.length + pods.length,
  normalizePlacementScores(scores) {
    const most = Math.max(...scores)
    return scores.map((score) => Math.floor((score * scoreMax) / most))
  },
})

/** Finds events by their label, which is shortened, or by the record's own text. */
import { type TraceRecord, titleOf } from '../event.js'
import { formatStateChange } from '../states.js'
import { inlineValue } from '../value.js'
import { labelText } from './label.js'
import type { Model } from './model.js'
import type { LabelScene } from './scene.js'

/** Each record's searchable text, built at the first search. */
const texts = new WeakMap<Model, readonly string[]>()

const normalize = (text: string): string => text.replace(/ +/g, ' ').toLowerCase()

function textOf(scene: LabelScene, record: TraceRecord, i: number): string {
  const { actor, incarnation, detail = '', request = '', objects = [], value = '{}' } = record
  const own = [`${actor}#${incarnation}`, titleOf(record), detail, request, ...objects, inlineValue(value)].join(' ')
  return normalize([own, formatStateChange(scene.model.run.states.byEvent.get(i)), labelText(scene, record, i)].join('\n'))
}

/** Returns the indexes of the records that contain `words`, in any case. */
export function findRecords(scene: LabelScene, words: string): number[] {
  const { model } = scene
  const all = texts.get(model) ?? model.run.records.map((record, i) => textOf(scene, record, i))
  texts.set(model, all)
  const wanted = normalize(words)
  return all.flatMap((text, i) => (text.includes(wanted) ? i : []))
}

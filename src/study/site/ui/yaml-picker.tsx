import type { YamlTexts } from './yaml-texts.js'

/** Chooses among the examples and the user's own texts. */
export function YamlPicker({ texts }: { texts: YamlTexts }) {
  const { shown } = texts.state.value
  const offered = texts.all.includes(shown) ? texts.all : [shown, ...texts.all]
  return (
    <select aria-label="Example" value={shown.title} onChange={({ currentTarget }) => texts.choose(currentTarget.value)}>
      {offered.map(({ title }) => (
        <option key={title}>{title}</option>
      ))}
    </select>
  )
}

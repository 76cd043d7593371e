/** The labels of generated mutants, which are given before the mutants run, and the score that follows from them. */

/** Maps each id in the text of labels.tsv to 'harmful' or 'harmless'. */
export function parseLabels(text: string): Map<string, string> {
  const labels = new Map()
  for (const line of text.split('\n').slice(1).filter(Boolean)) {
    const [id, label, reason] = line.split('\t')
    if (!['harmful', 'harmless'].includes(label) || !reason)
      throw new Error(`labels.tsv needs an id, "harmful" or "harmless", and a reason, separated by tabs: ${line}`)
    if (labels.has(id)) throw new Error(`labels.tsv has two labels for ${id}`)
    labels.set(id, label)
  }
  return labels
}

/** `results` are in the order of the draw. The sample is the first `count` of them that are not easy. */
export function scoreOf(results, count) {
  const sample = results.filter(({ outcome }) => outcome !== 'easy').slice(0, count)
  const tried = sample.length < count ? results : results.slice(0, results.indexOf(sample.at(-1)) + 1)
  const easy = tried.filter(({ outcome }) => outcome === 'easy')
  const harmful = sample.filter(({ label }) => label === 'harmful')
  const idsOf = (wanted) => harmful.filter(({ outcome }) => outcome === wanted).map(({ id }) => id)
  return {
    easy: easy.length,
    easyButLabelledHarmless: easy.filter(({ label }) => label === 'harmless').map(({ id }) => id),
    kept: sample.length,
    harmless: sample.length - harmful.length,
    harmful: harmful.length,
    found: idsOf('found').length,
    survived: idsOf('survived'),
    unreached: idsOf('unreached'),
  }
}

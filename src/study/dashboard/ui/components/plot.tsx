import 'uplot/dist/uPlot.min.css'
import { useLayoutEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import { useSize } from '../lib/size.js'
import { useStore } from '../lib/store.js'
import { theme, themeValue } from '../lib/theme.js'

interface PlotProps {
  label: string
  data: uPlot.AlignedData
  xRange: readonly [number, number]
  /** Called once for each theme. */
  options(): Omit<uPlot.Options, 'width' | 'height'>
  /** The index of the point under the pointer. */
  onHover(index: number | undefined): void
}

/** A uPlot chart that fills its element. */
export function Plot({ label, data, xRange: [min, max], options, onHover }: PlotProps) {
  const host = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>(null)
  const size = useSize(host)
  const themeName = useStore(theme)
  useLayoutEffect(() => {
    const cursor = { y: false, drag: { x: false, y: false } }
    const hooks = { setCursor: [(chart: uPlot) => onHover(chart.cursor.idx ?? undefined)] }
    const chart = new uPlot({ ...size, legend: { show: false }, cursor, hooks, ...options() }, data, host.current ?? undefined)
    plot.current = chart
    return () => chart.destroy()
  }, [themeName])
  useLayoutEffect(() => plot.current?.setSize(size), [size])
  useLayoutEffect(() => {
    plot.current?.setData(data, false)
    plot.current?.setScale('x', { min, max })
  }, [data, min, max, themeName])
  return <div ref={host} class="plot" role="img" aria-label={label} />
}

export const axis = (format: (value: number) => string): uPlot.Axis => ({
  stroke: themeValue('muted'),
  font: `11px ${themeValue('sans')}`,
  grid: { stroke: themeValue('line'), width: 1 },
  ticks: { show: false },
  values: (_, ticks) => ticks.map((tick) => (tick === null ? '' : format(tick))),
})

export const area = (color: string): uPlot.Series => ({
  stroke: themeValue(color),
  fill: `${themeValue(color)}1f`,
  width: 1.5,
  points: { show: false },
})

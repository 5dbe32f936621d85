/** The default theme, with diagrams. Mermaid is loaded only by pages that have one. */
import mermaidUrl from '@mermaid-js/tiny/dist/mermaid.tiny.js?url'
import { type Theme, useData } from 'vitepress'
import DefaultTheme from 'vitepress/theme'
import { defineComponent, h, onMounted, ref, watch } from 'vue'
import './theme.css'

declare const mermaid: {
  initialize(options: object): void
  render(id: string, source: string): Promise<{ svg: string }>
}

let loaded: Promise<unknown> | undefined
let diagramCount = 0

const MermaidDiagram = defineComponent(
  (props: { source: string }) => {
    const { isDark } = useData()
    const svg = ref('')
    const draw = async (): Promise<void> => {
      await (loaded ??= new Promise((onload, onerror) => {
        const script = document.createElement('script')
        document.head.append(Object.assign(script, { src: mermaidUrl, onload, onerror }))
      }))
      mermaid.initialize({ startOnLoad: false, theme: isDark.value ? 'dark' : 'neutral' })
      const source = decodeURIComponent(props.source)
      svg.value = (await mermaid.render(`diagram-${diagramCount++}`, source)).svg
    }
    onMounted(() => watch(isDark, draw, { immediate: true }))
    return () => h('div', { class: 'diagram', innerHTML: svg.value })
  },
  { props: ['source'] },
)

export default {
  extends: DefaultTheme,
  enhanceApp: ({ app }) => void app.component('MermaidDiagram', MermaidDiagram),
} satisfies Theme

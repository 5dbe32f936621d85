/** Line icons on a grid of 24 by 24. They are decorative: the text next to them carries the meaning. */
const circle = 'M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0'

export const iconPaths = {
  overview: 'M4 4h7v9H4zM15 4h5v5h-5zM15 13h5v7h-5zM4 17h7v3H4z',
  timeline: 'M3 6h9M16 6h5M3 12h4M11 12h10M3 18h12M19 18h2',
  tree: 'M4 3h7v5H4zM14 10h7v4h-7zM14 17h7v4h-7zM7 8v11h7M7 12h7',
  sessions:
    'M13 8a4 4 0 1 1-8 0 4 4 0 0 1 8 0M2 21a7 6 0 0 1 14 0M17 4.5a4 4 0 0 1 0 7M19 16a6 6 0 0 1 3 5',
  lock: 'M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4',
  key: 'M12 16a4.5 4.5 0 1 1-9 0 4.5 4.5 0 0 1 9 0M11 13l9-9M18 6l3 3M15 9l2 2',
  user: 'M16 8a4 4 0 1 1-8 0 4 4 0 0 1 8 0M4 21a8 6 0 0 1 16 0',
  server: 'M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.01M8 16.5h.01',
  crown: 'M4 18 3 7l5 4 4-6 4 6 5-4-1 11z',
  eye: 'M2 12c5-9 15-9 20 0-5 9-15 9-20 0M15 12a3 3 0 1 1-6 0 3 3 0 0 1 6 0',
  search: 'M18 11a7 7 0 1 1-14 0 7 7 0 0 1 14 0M16 16l5 5',
  plus: 'M12 5v14M5 12h14',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13',
  edit: 'M4 20l1-5L16 4l4 4L9 19zM13 7l4 4',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  refresh: 'M20 12a8 8 0 1 1-2.5-5.8L20 9M20 4v5h-5',
  check: 'M5 13l4 4L19 7',
  close: 'M6 6l12 12M18 6 6 18',
  chevron: 'M9 6l6 6-6 6',
  external: 'M14 4h6v6M20 4l-9 9M18 14v6H4V6h6',
  info: `${circle}M12 11v5M12 8h.01`,
  clock: `${circle}M12 7v5l3 2`,
  compass: `${circle}M16 8l-2.5 5.5L8 16l2.5-5.5z`,
  layers: 'M12 3 3 8l9 5 9-5zM3 12l9 5 9-5M3 16l9 5 9-5',
  pulse: 'M2 12h4l3-8 6 16 3-8h4',
  blocks: 'M3 4h18v16H3zM3 9.5h18M3 15h11M14 9.5V20M8 15v5',
  offline: `${circle}M6 6l12 12`,
  warning: 'M12 3 2 20h20zM12 10v4M12 17h.01',
  sun: 'M16 12a4 4 0 1 1-8 0 4 4 0 0 1 8 0M12 2v2M12 20v2M2 12h2M20 12h2M5 5l1.5 1.5M17.5 17.5 19 19M5 19l1.5-1.5M17.5 6.5 19 5',
  moon: 'M20 14A8.5 8.5 0 1 1 10 4a7 7 0 0 0 10 10',
  keyboard: 'M2 6h20v12H2zM6 10h.01M10 10h.01M14 10h.01M18 10h.01M8 14h8',
}

export type IconName = keyof typeof iconPaths

export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={iconPaths[name]} />
    </svg>
  )
}

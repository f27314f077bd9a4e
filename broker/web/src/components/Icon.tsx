const shapes = {
  overview: "M2 10h3.5l2.5-6 4 12 2.5-6H18",
  cluster: "M8 3h4v4H8zM2 13h4v4H2zM14 13h4v4h-4zM10 7v3M4 13v-3h12v3",
  queue: "M2 6h16v8H2zM10 6v8M14 6v8",
  stream: "M2 7q4-4 8 0t8 0M2 13q4-4 8 0t8 0",
  topic: "M2 5h16M2 10h11M2 15h14",
  group:
    "M7 4a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5M2 16c0-5 10-5 10 0M13 4c3 1 3 4 0 5M15 12q3 1 3 4",
  transaction: "M6 3H3v14h3M14 3h3v14h-3M7 10l2 2 4-4",
  exchange: "M2 10h16M6 10c4 0 3-6 8-6h4M6 10c4 0 3 6 8 6h4",
  route: "M17 3 3 9l6 2 2 6z",
  shovel: "M8 4H3v12h5M7 10h11M14 6l4 4-4 4",
  federation: "M10 2a8 8 0 1 0 0 16 8 8 0 0 0 0-16M2 10h16M10 2q-6 8 0 16M10 2q6 8 0 16",
  connection: "M7 2v4M13 2v4M5 6h10v3a5 5 0 0 1-10 0zM10 14v4",
  channel: "M3 7h14l-3-3M17 13H3l3 3",
  consumer: "M10 3v9M6 8l4 4 4-4M3 13v4h14v-4",
  device: "M5 5h10v10H5zM8 2v3M12 2v3M8 15v3M12 15v3M2 10h3M15 10h3",
  retained: "M5 3h10v14l-5-4-5 4z",
  user: "M10 3a3 3 0 1 0 0 6 3 3 0 0 0 0-6M4 17c0-6 12-6 12 0",
  vhost: "M10 2l7 4v8l-7 4-7-4V6zM3 6l7 4 7-4M10 10v8",
  policy: "M3 6h14M3 14h14M7 3v6M13 11v6",
  limit: "M4 16a8 8 0 1 1 12 0M10 12l3-5",
  usage: "M4 17V3M10 17V8M16 17v-4",
  flag: "M4 18V3h12l-3 4 3 4H4",
  file: "M4 2h8l4 4v12H4zM7 10h6M7 14h6",
  archive: "M2 4h16v4H2zM4 8v9h12V8M8 11h4",
  search: "M9 3a6 6 0 1 0 0 12A6 6 0 0 0 9 3M14 14l4 4",
  theme: "M17 12A7 7 0 1 1 8 3a7 7 0 0 0 9 9",
  menu: "M3 5h14M3 10h14M3 15h14",
  close: "M5 5l10 10M15 5 5 15",
  good: "M10 2a8 8 0 1 0 0 16 8 8 0 0 0 0-16M7 10l2 2 4-4",
  warning: "M10 2l8 15H2zM10 8v3M10 14v.1",
  critical: "M10 2a8 8 0 1 0 0 16 8 8 0 0 0 0-16M10 6v5M10 14v.1",
  up: "M10 15V5M6 9l4-4 4 4",
  down: "M10 5v10M6 11l4 4 4-4",
  next: "M8 5l5 5-5 5",
};

export type IconName = keyof typeof shapes;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 20 20" aria-hidden="true">
      <path d={shapes[name]} />
    </svg>
  );
}

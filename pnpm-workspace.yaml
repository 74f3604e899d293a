packages:
  - packages/*
  - scripts
publicHoistPattern:
  - '@quorate/*'
  - '@types/node'
  - '@vitest/coverage-v8'
  - express-session
  - fast-check
  - keyv
  - knip
  - oxfmt
  - oxlint
  - oxlint-tsgolint
  - typescript
  - unstorage
  - vitest
# pnpm leaves out an optional package whose `engines` exclude the running Node. The bindings of rolldown and oxlint exclude 22.2 to 22.11,
# although they work there, so every Node installs what Node 20.19 would.
nodeVersion: 20.19.0
allowBuilds:
  classic-level: false
  msgpackr-extract: false
  esbuild: false
  protobufjs: false
  sqlite3: false
# It needs the type of its server alone.
overrides:
  'rate-limit-redis>express-rate-limit': '-'
  # Only its WebAssembly file is used.
  'wasmoon-lua5.1>@types/emscripten': '-'
  'wasmoon-lua5.1>lodash': '-'
  # The workspace has only the version that users get.
  'bullmq>msgpackr': 2.1.6
  # The SDK accepts no newer version. Vitest has the API as a peer, so a second version would install Vitest twice.
  '@opentelemetry/api': 1.9.1
  # Later versions depend on packages that need Node 22.
  'cache-manager>@cacheable/utils': 2.5.0
# commander, fast-check, keyv and vitest are the newest majors that run on Node 20; the next ones need 22.12.
catalog:
  '@bomb.sh/tab': 0.0.22
  '@exodus/bytes': 1.16.0
  '@keyv/redis': 5.1.6
  '@keyv/test-suite': 2.1.2
  '@opentelemetry/api': 1.9.1
  '@opentelemetry/context-async-hooks': 2.12.2
  '@opentelemetry/sdk-trace-node': 2.12.2
  '@peculiar/x509': 3.1.0
  '@types/express-session': ^1.18.2
  '@types/node': ^20.19.0
  '@types/ws': ^8.18.1
  '@vitest/coverage-v8': 4.1.12
  level: 10.0.0
  axe-core: 4.14.1
  bentocache: 1.6.1
  bullmq: 6.9.0
  cache-manager: 7.2.9
  commander: 14.0.3
  connect-redis: 9.0.0
  csv-parse: 7.0.3
  esbuild: 0.28.2
  etcd3: 1.1.2
  express-session: 1.19.0
  fast-check: 4.10.2
  get-east-asian-width: 1.7.0
  happy-dom: 21.0.4
  htm: 3.1.1
  ioredis: 6.2.0
  keyv: 5.6.0
  knip: 6.44.2
  lru-cache: 11.6.0
  msgpackr: 2.1.6
  oxfmt: 0.79.0
  oxlint: 1.94.0
  oxlint-tsgolint: 7.0.2007
  pino: 10.4.0
  pino-pretty: 13.2.0
  playwright-core: 1.66.1
  preact: 11.3.0
  prom-client: 15.1.3
  rate-limit-redis: 6.0.1
  rate-limiter-flexible: 11.6.2
  redis: 6.4.0
  redlock: 4.2.0
  reflect-metadata: 0.2.2
  tinyqueue: 3.0.0
  typescript: 7.0.2
  typescript-5: npm:typescript@5.9.3
  unstorage: 1.17.6
  uplot: 1.6.32
  vitest: 4.1.12
  wasmoon-lua5.1: 1.18.10
  ws: 8.23.4
  yaml: 2.9.1

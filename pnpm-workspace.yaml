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
  # The suite gets Vitest as an argument, so it needs no copy of its own.
  '@keyv/test-suite>vitest': 5.1.2
  '@keyv/test-suite>@vitest/coverage-v8': '-'
# The adapter serves Keyv 5 and 6. Keyv's own test suite and cache-manager need 5, so it keeps the plain name, and @keyv/redis matches it.
catalog:
  '@bomb.sh/tab': 0.0.24
  '@exodus/bytes': 1.16.0
  '@keyv/redis': 5.1.6
  '@keyv/test-suite': 2.1.2
  '@opentelemetry/api': 1.10.0
  '@opentelemetry/context-async-hooks': 3.2.0
  '@opentelemetry/sdk-trace': 3.2.0
  '@peculiar/x509': 3.2.0
  '@types/express-session': ^1.19.0
  '@types/node': ^26.6.13
  '@types/ws': ^8.18.2
  '@vitest/coverage-v8': 5.1.2
  level: 10.0.0
  axe-core: 4.14.2
  bentocache: 1.6.1
  bullmq: 6.9.14
  cache-manager: 7.2.12
  commander: 15.1.0
  connect-redis: 11.0.0
  csv-parse: 7.0.3
  esbuild: 0.28.2
  express-session: 1.19.0
  fast-check: 5.0.1
  get-east-asian-width: 1.7.0
  happy-dom: 21.1.2
  htm: 3.1.1
  ioredis: 6.2.0
  keyv: 5.6.0
  keyv-6: npm:keyv@6.3.0
  knip: 6.63.0
  lru-cache: 11.6.12
  msgpackr: 2.1.6
  oxfmt: 0.86.0
  oxlint: 1.101.0
  oxlint-tsgolint: 7.1.2003
  pino: 10.4.0
  pino-pretty: 13.2.0
  playwright-core: 1.66.1
  preact: 11.3.0
  prom-client: 15.1.3
  rate-limit-redis: 6.0.2
  rate-limiter-flexible: 11.10.0
  redis: 6.4.0
  redlock: 4.2.0
  reflect-metadata: 0.2.2
  tinyqueue: 3.0.0
  typescript: 7.1.2
  typescript-5: npm:typescript@5.9.3
  unstorage: 1.17.6
  uplot: 1.6.32
  vitest: 5.1.2
  # The metering of scripts and the offsets in packages/lua fit only this version's WebAssembly file.
  wasmoon-lua5.1: 1.18.10
  ws: 8.23.4
  yaml: 2.9.1

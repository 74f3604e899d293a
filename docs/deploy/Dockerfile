# The image of a node, from the package that `npm pack` makes: see docs/operations/start.md. Its settings are QUORATE_ variables.
FROM node:26-slim
COPY quorate-0.13.0-dev.tgz /tmp/quorate.tgz
# npm goes on without an optional dependency that it cannot install, but a node needs LevelDB.
RUN npm install --global /tmp/quorate.tgz && rm /tmp/quorate.tgz && \
    node --require "$(npm root --global)/quorate/node_modules/classic-level" --eval '' && \
    install -d -o node -g node /data
USER node
VOLUME /data
# The node refuses these addresses unless it gets TLS and tokens, or QUORATE_INSECURE_NETWORK=true for a network that you trust.
ENV UV_THREADPOOL_SIZE=12 \
    MALLOC_ARENA_MAX=2 \
    QUORATE_DATA=/data \
    QUORATE_LISTEN=0.0.0.0:7400 \
    QUORATE_PEER_LISTEN=0.0.0.0:7500 \
    QUORATE_HTTP=0.0.0.0:7600
EXPOSE 7400 7500 7600
HEALTHCHECK --start-period=30s CMD ["quorate", "health", "--node"]
ENTRYPOINT ["quorate"]
CMD ["serve"]

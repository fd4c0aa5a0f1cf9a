# The lock service as a container, from the root of the repository:
#   docker build --file src/RedisLocking.Server/Dockerfile --tag redis-locking-server:0.7.0 .
#
# It runs as a user without rights and writes nothing, so --read-only and --cap-drop=ALL fit. Its settings are environment
# variables; charts/redis-locking/README.md names them.
ARG SDK_IMAGE=mcr.microsoft.com/dotnet/sdk:10.0-alpine
ARG RUNTIME_IMAGE=mcr.microsoft.com/dotnet/aspnet:10.0-alpine

FROM ${SDK_IMAGE} AS build
WORKDIR /repository
COPY . .
# Another version of the Redis client than the repository's default.
ARG STACKEXCHANGE_REDIS_VERSION=
# The code is compiled ahead of time for the machine that the image is built for (ReadyToRun): it starts faster, and its first
# requests are not its slowest. The analyzers run in the solution's build, and don't affect the output.
RUN dotnet publish src/RedisLocking.Server --configuration Release --output /application --use-current-runtime \
      --no-self-contained -p:UseAppHost=false -p:PublishReadyToRun=true -p:RunAnalyzers=false \
      ${STACKEXCHANGE_REDIS_VERSION:+-p:StackExchangeRedisVersion=$STACKEXCHANGE_REDIS_VERSION}

FROM ${RUNTIME_IMAGE}
ARG VERSION=0.7.0
ARG REVISION=
LABEL org.opencontainers.image.title="redis-locking-server" \
      org.opencontainers.image.description="Distributed locks over HTTP, with fencing tokens, kept in Redis." \
      org.opencontainers.image.licenses="MIT" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
# A debugger's socket would be a file, in a container that may not write any.
ENV ASPNETCORE_HTTP_PORTS=8080 \
    DOTNET_EnableDiagnostics=0
WORKDIR /application
COPY --from=build /application .
USER $APP_UID
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=5s --start-period=10s CMD ["dotnet", "RedisLocking.Server.dll", "healthcheck"]
ENTRYPOINT ["dotnet", "RedisLocking.Server.dll"]

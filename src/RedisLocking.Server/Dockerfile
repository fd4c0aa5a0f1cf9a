# Builds the lock service image. Run this command from the repository root:
#   docker build --file src/RedisLocking.Server/Dockerfile --tag redis-locking-server .
#
# The service runs as a non-root user and writes no files, so you can run it with --read-only and --cap-drop=ALL.
# Configure it with environment variables. For the settings, see docs/service/lock-service.md.
ARG SDK_IMAGE=mcr.microsoft.com/dotnet/sdk:11.0-alpine
ARG RUNTIME_IMAGE=mcr.microsoft.com/dotnet/aspnet:11.0-alpine

FROM ${SDK_IMAGE} AS build
WORKDIR /repository
COPY . .
# Overrides the repository's default version of StackExchange.Redis.
ARG STACKEXCHANGE_REDIS_VERSION=
# ReadyToRun precompiles the code for the image's platform, which reduces startup time and the latency of the first requests.
# Analyzers are disabled because they run in the solution build and don't affect the output.
RUN dotnet publish src/RedisLocking.Server --configuration Release --output /application --use-current-runtime \
      --no-self-contained -p:UseAppHost=false -p:PublishReadyToRun=true -p:RunAnalyzers=false \
      ${STACKEXCHANGE_REDIS_VERSION:+-p:StackExchangeRedisVersion=$STACKEXCHANGE_REDIS_VERSION}
# A custom SDK image might have no time zones to copy.
RUN mkdir -p /usr/share/zoneinfo

FROM ${RUNTIME_IMAGE}
ARG VERSION=0.16.0
ARG REVISION=
LABEL org.opencontainers.image.title="redis-locking-server" \
      org.opencontainers.image.description="An HTTP service for distributed locks with fencing tokens, backed by Redis." \
      org.opencontainers.image.licenses="MIT" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
# .NET diagnostics are disabled because they create a socket file, and the file system might be read-only.
ENV ASPNETCORE_HTTP_PORTS=8080 \
    DOTNET_EnableDiagnostics=0
WORKDIR /application
# The Alpine runtime image has no time zones, which the service needs to detect overdue jobs.
COPY --from=build /usr/share/zoneinfo /usr/share/zoneinfo
COPY --from=build /application .
USER $APP_UID
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=5s --start-period=10s CMD ["dotnet", "RedisLocking.Server.dll", "healthcheck"]
ENTRYPOINT ["dotnet", "RedisLocking.Server.dll"]

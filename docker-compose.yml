# Runs the user registration sample: two API instances behind nginx, a PostgreSQL database, the points service, and a Redis server.
# Run `docker compose up --build`, and then send a POST request to http://localhost:8080/users.
#
# The library requires only Redis, which is configured here with append-only file (AOF) persistence and without key eviction.
# To start only Redis, run `docker compose up redis`.
#
# The lock service provides locks over HTTP for applications that don't use .NET. The sample doesn't depend on it.
# Run `docker compose up --build locks`, and then send a POST request to http://localhost:8081/v1/locks/a-name.
services:
  redis:
    image: redis:7-alpine
    command: ["redis-server", "--appendonly", "yes", "--appendfsync", "everysec", "--maxmemory-policy", "noeviction"]
    ports:
      - "127.0.0.1:6379:6379"
    volumes:
      - redis-data:/data
    healthcheck:
      test: ["CMD", "redis-cli", "ping"]
      interval: 5s
      timeout: 2s
      retries: 10
    restart: unless-stopped

  postgres:
    image: postgres:17-alpine
    environment:
      POSTGRES_DB: users
      POSTGRES_USER: users
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-users}
    volumes:
      - postgres-data:/var/lib/postgresql/data
    healthcheck:
      # On its first start, PostgreSQL runs a temporary server that listens only on a Unix socket.
      test: ["CMD", "pg_isready", "--host", "127.0.0.1", "--username", "users", "--dbname", "users"]
      interval: 5s
      timeout: 2s
      retries: 10
    restart: unless-stopped

  locks:
    build:
      context: .
      dockerfile: src/RedisLocking.Server/Dockerfile
    environment:
      Redis__ConnectionString: redis:6379
      # FOR LOCAL DEVELOPMENT ONLY: any client that can reach the service can acquire or force-release any lock.
      # In other environments, remove this setting and configure API keys, as charts/redis-locking does.
      Service__AllowAnonymous: "true"
      # Rejects web pages that point their own host name to this machine (DNS rebinding).
      AllowedHosts: localhost;127.0.0.1;[::1];locks
    ports:
      - "127.0.0.1:8081:8080"
    depends_on:
      redis:
        condition: service_healthy
    healthcheck:
      test: ["CMD", "dotnet", "RedisLocking.Server.dll", "healthcheck"]
      interval: 5s
      timeout: 5s
      retries: 10
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # Allows in-flight requests to complete during shutdown.
    stop_grace_period: 40s
    restart: unless-stopped

  points:
    build:
      context: .
      dockerfile: samples/Dockerfile
      args:
        SAMPLE: UserRegistration/PointsService
    environment:
      ConnectionStrings__Redis: redis:6379
    depends_on:
      redis:
        condition: service_healthy
    healthcheck: &answers
      # "-Y off" ignores http_proxy, which Docker can set in every container.
      test: ["CMD", "wget", "-Y", "off", "--quiet", "--output-document=-", "http://127.0.0.1:8080/health"]
      interval: 5s
      timeout: 5s
      retries: 10
    restart: unless-stopped

  api-1: &api
    build:
      context: .
      dockerfile: samples/Dockerfile
      args:
        SAMPLE: UserRegistration
    environment:
      ConnectionStrings__Redis: redis:6379
      ConnectionStrings__Users: Host=postgres;Database=users;Username=users;Password=${POSTGRES_PASSWORD:-users}
      Points__BaseUrl: http://points:8080/
    depends_on:
      redis:
        condition: service_healthy
      postgres:
        condition: service_healthy
      points:
        condition: service_healthy
    healthcheck: *answers
    restart: unless-stopped

  api-2: *api

  nginx:
    image: nginx:1.29-alpine
    ports:
      - "127.0.0.1:8080:80"
    volumes:
      - ./samples/nginx.conf:/etc/nginx/conf.d/default.conf:ro
    depends_on:
      api-1:
        condition: service_healthy
      api-2:
        condition: service_healthy
    healthcheck:
      test: ["CMD", "wget", "-Y", "off", "--quiet", "--output-document=-", "http://127.0.0.1/health"]
      interval: 5s
      timeout: 5s
      retries: 10
    restart: unless-stopped

volumes:
  redis-data:
  postgres-data:

# The machine may have servers of its own at the ports of docker-compose.yml.
services:
  redis:
    ports: !reset []
  locks:
    ports: !reset []
  nginx:
    ports: !reset []

FROM python:3.11-alpine
WORKDIR /clients
COPY . .
USER 65534

FROM python:3.10-alpine
WORKDIR /clients
COPY . .
USER 65534

# Builds the image of a sample. Run this command from the repository root:
#   docker build --file samples/Dockerfile --build-arg SAMPLE=UserRegistration .
# SAMPLE is the project's folder, relative to samples. The last segment of that path is the name of the assembly.
FROM mcr.microsoft.com/dotnet/sdk:11.0-alpine AS build
ARG SAMPLE
WORKDIR /repository
COPY . .
RUN dotnet publish "samples/$SAMPLE" --configuration Release --output /application --property:UseAppHost=false

FROM mcr.microsoft.com/dotnet/aspnet:11.0-alpine
ARG SAMPLE

# Unicode normalization, which maps equivalent spellings of a name to the same user, requires ICU. The base image doesn't include it.
RUN apk add --no-cache icu-libs
ENV DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=false \
    SAMPLE=$SAMPLE
WORKDIR /application
COPY --from=build /application .
USER $APP_UID
EXPOSE 8080
ENTRYPOINT ["sh", "-c", "exec dotnet ${SAMPLE##*/}.dll"]

using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace RedisLocking.Server.ApiDescription;

/// <summary>Adds the information that ASP.NET Core can't infer to the OpenAPI document, so that generated clients are complete.</summary>
internal static class ServiceDocument
{
    private const string BearerScheme = "ApiKey";
    private const string HeaderScheme = "ApiKeyHeader";

    private const string Description =
        """
        Locks and elections on Redis with fencing tokens, values with versions, and sequences, for any programming language.

        - Durations in requests are strings with a unit (`250ms`, `30s`, `5m`, `24h`). Durations in responses are in seconds.
        - A lease expires after its TTL. Renew it every third of the TTL, because the service doesn't renew it automatically.
        - Errors are `application/problem+json`. The `type` identifies the error. After a `503`, it's unknown whether the request was applied.
        - A request with a `wait` completes when the lock is acquired, so the client's timeout must be longer than the `wait`.
        """;

    public static void Describe(OpenApiOptions options)
    {
        // Not all client generators can read version 3.2, which is the default.
        options.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1;
        options.CreateSchemaReferenceId = type => SchemaDetails.IsInlined(type.Type) ? null : OpenApiOptions.CreateDefaultSchemaReferenceId(type);
        options.AddSchemaTransformer(SchemaDetails.Add);
        options.AddOperationTransformer(OperationDetails.Add);
        options.AddDocumentTransformer((document, _, _) =>
        {
            document.Info = new OpenApiInfo { Title = "RedisLocking lock service", Version = "v1", Description = Description };
            document.Servers =
            [
                new OpenApiServer
                {
                    Url = "..",
                    Description = "Relative to the URL of this document, so that it also works behind a proxy with a path prefix.",
                },
            ];
            AddProbes(document);
            AddSecurity(document);
            return Task.CompletedTask;
        });
    }

    private static void AddSecurity(OpenApiDocument document)
    {
        document.Components ??= new OpenApiComponents();
        document.Components.SecuritySchemes ??= new Dictionary<string, IOpenApiSecurityScheme>(StringComparer.Ordinal);
        document.Components.SecuritySchemes[BearerScheme] = new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.Http,
            Scheme = "bearer",
            Description = "An API key in the Authorization header.",
        };
        document.Components.SecuritySchemes[HeaderScheme] = new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.ApiKey,
            In = ParameterLocation.Header,
            Name = "X-Api-Key",
            Description = "An API key in the X-Api-Key header.",
        };

        // Either scheme is sufficient.
        document.Security =
        [
            new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(BearerScheme, document)] = [] },
            new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(HeaderScheme, document)] = [] },
        ];
    }

    // ASP.NET Core doesn't describe health check endpoints.
    private static void AddProbes(OpenApiDocument document)
    {
        AddProbe(document, "/healthz", "isAlive", "Reports whether the process is alive.", successText: "The process is alive.", failureText: null);
        AddProbe(
            document,
            "/readyz",
            "isReady",
            "Reports whether this service instance is ready to receive requests.",
            successText: "Redis can renew a lease in time.",
            failureText: "Redis can't renew a lease in time, or the service is shutting down.");
    }

    private static void AddProbe(OpenApiDocument document, string path, string operationId, string summary, string successText, string? failureText)
    {
        var mediaType = new OpenApiMediaType { Schema = new OpenApiSchema { Type = JsonSchemaType.String } };
        var content = new Dictionary<string, IOpenApiMediaType>(StringComparer.Ordinal) { ["text/plain"] = mediaType };
        var responses = new OpenApiResponses { ["200"] = new OpenApiResponse { Description = successText, Content = content } };
        if (failureText is not null)
            responses["503"] = new OpenApiResponse { Description = failureText };

        var operation = new OpenApiOperation
        {
            OperationId = operationId,
            Summary = summary,
            Responses = responses,
            Security = [], // A probe requires no API key.
            Tags = new HashSet<OpenApiTagReference> { new("Probes", document) },
        };
        document.Paths[path] = new OpenApiPathItem { Operations = new() { [HttpMethod.Get] = operation } };
    }
}

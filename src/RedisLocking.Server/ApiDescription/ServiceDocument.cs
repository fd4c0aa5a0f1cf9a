using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace RedisLocking.Server.ApiDescription;

/// <summary>Adds to the OpenAPI document what the framework cannot see, so that generated clients are complete.</summary>
internal static class ServiceDocument
{
    private const string Bearer = "ApiKey";
    private const string Header = "ApiKeyHeader";

    private const string Description =
        """
        Locks and elections on Redis with fencing tokens, values with versions, and sequences, for every language.

        - Durations in requests are text with a unit (`250ms`, `30s`, `5m`, `24h`). In answers they are seconds.
        - A lease ends after its TTL. Renew it every third of the TTL: the service does not do it for you.
        - Errors are `application/problem+json`. Their `type` says what happened. `503` means that it is unknown whether the request was carried out.
        - A request with a `wait` is answered when the lock is granted, so the client's timeout must be longer than the `wait`.
        """;

    public static void Describe(OpenApiOptions options)
    {
        options.CreateSchemaReferenceId = type => SchemaDetails.IsSimple(type.Type) ? null : OpenApiOptions.CreateDefaultSchemaReferenceId(type);
        options.AddSchemaTransformer(SchemaDetails.Add);
        options.AddOperationTransformer(OperationDetails.Add);
        options.AddDocumentTransformer((document, _, _) =>
        {
            document.Info = new OpenApiInfo { Title = "RedisLocking lock service", Version = "v1", Description = Description };
            document.Servers = [new OpenApiServer { Url = "..", Description = "Relative to the address of this document, so that it is also right behind a proxy with a path." }];
            AddProbes(document);
            AddSecurity(document);
            return Task.CompletedTask;
        });
    }

    private static void AddSecurity(OpenApiDocument document)
    {
        document.Components ??= new OpenApiComponents();
        document.Components.SecuritySchemes ??= new Dictionary<string, IOpenApiSecurityScheme>(StringComparer.Ordinal);
        document.Components.SecuritySchemes[Bearer] = new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "bearer", Description = "An API key in the header Authorization." };
        document.Components.SecuritySchemes[Header] = new OpenApiSecurityScheme { Type = SecuritySchemeType.ApiKey, In = ParameterLocation.Header, Name = "X-Api-Key", Description = "An API key in a header of its own." };

        // Either of them is enough.
        document.Security =
        [
            new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(Bearer, document)] = [] },
            new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(Header, document)] = [] },
        ];
    }

    // The framework's health checks have no description.
    private static void AddProbes(OpenApiDocument document)
    {
        Add("/healthz", "isAlive", "Says whether the process is alive.", "It is alive.", failure: null);
        Add("/readyz", "isReady", "Says whether requests should be sent to this replica.", "Redis would renew a lease in time.", "Redis would not, or the service is stopping.");

        void Add(string path, string id, string summary, string success, string? failure)
        {
            var text = new Dictionary<string, OpenApiMediaType>(StringComparer.Ordinal) { ["text/plain"] = new OpenApiMediaType { Schema = new OpenApiSchema { Type = JsonSchemaType.String } } };
            var responses = new OpenApiResponses { ["200"] = new OpenApiResponse { Description = success, Content = text } };
            if (failure is not null)
                responses["503"] = new OpenApiResponse { Description = failure };
            document.Paths[path] = new OpenApiPathItem
            {
                Operations = new()
                {
                    [HttpMethod.Get] = new OpenApiOperation { OperationId = id, Summary = summary, Responses = responses, Security = [], Tags = new HashSet<OpenApiTagReference> { new("Probes", document) } },
                },
            };
        }
    }
}

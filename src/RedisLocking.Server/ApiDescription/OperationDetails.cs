using System.Collections.Frozen;
using System.Globalization;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using RedisLocking.Server.Names;

namespace RedisLocking.Server.ApiDescription;

/// <summary>Adds the path parameters, headers and descriptions that ASP.NET Core can't infer to the OpenAPI operations.</summary>
internal static class OperationDetails
{
    /// <summary>The description of each parameter. Except for <c>lease</c>, a parameter name has the same meaning in all operations.</summary>
    private static readonly FrozenDictionary<string, string> ParameterDescriptions = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["name"] = "A name of 1 to 1,024 bytes of UTF-8, percent-encoded. A '/' doesn't need to be encoded. Names are compared byte by byte.",
        ["key"] = "A key of 1 to 1,024 bytes of UTF-8, percent-encoded. A '/' doesn't need to be encoded. Keys are compared byte by byte.",
        ["lease"] = "The lease handle from the response to the acquire request.",
        ["prefix"] = "The prefix of the names. Wildcards aren't supported.",
        ["search"] = "A substring of the lock name, an owner label or a machine name. The search is case-insensitive.",
        ["group"] = "The name of a group: the text in the first pair of braces of its keys.",
        ["after"] = "The position after which the page starts: the `next` value of the previous page. For changes, it can also be a change ID or a revision.",
        ["last"] = "The last revision whose changes are listed.",
        ["before"] = "The oldest revision that remains readable, or `end` to disable the history.",
        ["application"] = "The application that runs the job, up to 1,024 characters. Other callers receive it in `startedBy`.",
        ["schedule"] = "The schedule of that application, such as `0 2 * * * (Europe/Berlin)`.",
        ["revision"] = "A revision, or a time in microseconds since 1970. If omitted, the current value is read.",
        ["ttl"] = "The time after which the value expires: a number and a unit, such as 30s. If omitted, the value doesn't expire.",
        ["sort"] = "The sort order: most waiters first, by name, by holder, or longest held first. A leading minus sign reverses the order.",
        ["requestedRunCount"] = "The job's `requestedRunCount`. If another requested run has started since you read it, the request is rejected.",
        ["cursor"] = "The `next` value of the previous page. If omitted, the first page is returned.",
        ["size"] = "The requested number of items. A page can contain fewer, and a page of locks or jobs can also contain more.",
        ["minimum"] = "The first number of the sequence, 0 or more. Default: 1. Send the same range with every request.",
        ["maximum"] = "The last number of the sequence. Default: 2^53 - 1.",
        ["cycle"] = "Whether the sequence restarts after its last number.",
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private const string LeaseIdDescription = "The `leaseId` of a holder. If that lease doesn't hold the lock, the lock isn't released.";

    public static Task Add(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var metadata = context.Description.ActionDescriptor.EndpointMetadata;

        // Remove the catch-all markers, so that "v1/locks/{**name}" becomes "v1/locks/{name}".
        var path = context.Description.RelativePath?.Replace("*", "", StringComparison.Ordinal).TrimEnd('/') ?? "";
        AddParameters(operation, path, metadata.OfType<RequestHeader>());
        foreach (var (status, response) in operation.Responses ?? [])
            ResponseDetails.Add((OpenApiResponse)response, int.Parse(status, CultureInfo.InvariantCulture), metadata);
        return Task.CompletedTask;
    }

    private static void AddParameters(OpenApiOperation operation, string path, IEnumerable<RequestHeader> headers)
    {
        operation.Parameters ??= [];
        var pathParameter = FindTrailingParameter(path);

        // The endpoints read the trailing parameter from the raw path, so ASP.NET Core might not have detected it.
        if (pathParameter is not null && operation.Parameters.All(parameter => parameter.Name != pathParameter))
        {
            var schema = new OpenApiSchema { Type = JsonSchemaType.String, MinLength = 1 };
            operation.Parameters.Insert(
                0, new OpenApiParameter { Name = pathParameter, In = ParameterLocation.Path, Required = true, Schema = schema });
        }

        foreach (var parameter in operation.Parameters.OfType<OpenApiParameter>())
        {
            // In a path, "lease" is a lease handle. In a query, it's a lease ID.
            var isLeaseId = parameter is { Name: "lease", In: ParameterLocation.Query };
            parameter.Description ??= isLeaseId ? LeaseIdDescription : ParameterDescriptions.GetValueOrDefault(parameter.Name ?? "");
        }

        var allHeaders = pathParameter is "name" or "key" ? headers.Append(NameHeader.Description) : headers;
        foreach (var (header, description, maxLength) in allHeaders)
        {
            var schema = new OpenApiSchema { Type = JsonSchemaType.String, MaxLength = maxLength };
            operation.Parameters.Add(
                new OpenApiParameter { Name = header, In = ParameterLocation.Header, Description = description, Schema = schema });
        }
    }

    // Returns the parameter in the last path segment, such as "name" for "v1/locks/{name}", or null if that segment is a literal.
    private static string? FindTrailingParameter(string path) => path.EndsWith('}') ? path[(path.LastIndexOf('{') + 1)..^1] : null;
}

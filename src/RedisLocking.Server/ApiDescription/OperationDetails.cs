using System.Collections.Frozen;
using System.Globalization;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using RedisLocking.Server.Names;

namespace RedisLocking.Server.ApiDescription;

/// <summary>Describes what the framework does not see of operations: names in paths, and headers.</summary>
internal static class OperationDetails
{
    /// <summary>Parameters mean the same in all operations.</summary>
    private static readonly FrozenDictionary<string, string> Parameters = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["name"] = "A name of 1 to 1,024 bytes of UTF-8, percent-encoded. A '/' may stand as it is. Names are compared byte by byte.",
        ["key"] = "A key of 1 to 1,024 bytes of UTF-8, percent-encoded. A '/' may stand as it is. Keys are compared byte by byte.",
        ["lease"] = "The handle of the lease, from the answer to the request that took the lock.",
        ["prefix"] = "What the names begin with. No character has a special meaning.",
        ["search"] = "A part of the name, of an owner label or of a machine, in any letter case.",
        ["group"] = "The name of a group: the text in the first pair of braces of its keys.",
        ["after"] = "Begins after this: the `next` of the page before. For changes, also an id or a revision.",
        ["last"] = "The last revision whose changes are listed.",
        ["before"] = "The oldest revision that can be read afterwards, or `end` to end the history.",
        ["application"] = "The application that runs the job, in up to 1,024 characters. Other callers find it in `startedBy`.",
        ["schedule"] = "The schedule of that application, such as `0 2 * * * (Europe/Berlin)`.",
        ["revision"] = "The revision, or a time in microseconds since 1970. Without it, the value is read as it is.",
        ["ttl"] = "After which time the value ends: a number and a unit, such as 30s. Without it, the value stays until it is deleted.",
        ["sort"] = "The order: most waiters first, by name, by holder, or held longest first. A minus turns it round.",
        ["cursor"] = "The `next` of the page before. Without it, the listing begins.",
        ["size"] = "How many to answer with. A page of a listing may have fewer, and a page of locks also more.",
        ["minimum"] = "The first number of the sequence, 0 or more. Default: 1. Send the same range with every request.",
        ["maximum"] = "The last number of the sequence. Default: 2^53 - 1.",
        ["cycle"] = "Whether the sequence begins again after its last number.",
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private const string LeaseId = "The `leaseId` of a holder. If that lease does not hold the lock, nothing is taken away.";

    public static Task Add(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var metadata = context.Description.ActionDescriptor.EndpointMetadata;
        AddParameters(operation, context.Description.RelativePath?.Replace("*", "", StringComparison.Ordinal).TrimEnd('/') ?? "", metadata.OfType<RequestHeader>());
        foreach (var (status, response) in operation.Responses ?? [])
            ResponseDetails.Add((OpenApiResponse)response, int.Parse(status, CultureInfo.InvariantCulture), metadata);
        return Task.CompletedTask;
    }

    private static void AddParameters(OpenApiOperation operation, string path, IEnumerable<RequestHeader> headers)
    {
        operation.Parameters ??= [];
        if (NameIn(path) is { } name && operation.Parameters.All(parameter => parameter.Name != name))
            operation.Parameters.Insert(0, new OpenApiParameter { Name = name, In = ParameterLocation.Path, Required = true, Schema = new OpenApiSchema { Type = JsonSchemaType.String, MinLength = 1 } });
        foreach (var parameter in operation.Parameters.OfType<OpenApiParameter>())
            parameter.Description ??= parameter is { Name: "lease", In: ParameterLocation.Query } ? LeaseId : Parameters.GetValueOrDefault(parameter.Name ?? "");
        foreach (var (header, description, maxLength) in NameIn(path) is "name" or "key" ? headers.Append(NameHeader.Description) : headers)
            operation.Parameters.Add(new OpenApiParameter { Name = header, In = ParameterLocation.Header, Description = description, Schema = new OpenApiSchema { Type = JsonSchemaType.String, MaxLength = maxLength } });
    }

    // The last segment. Endpoints read it from the path as it was sent.
    private static string? NameIn(string path) => path.EndsWith('}') ? path[(path.LastIndexOf('{') + 1)..^1] : null;
}

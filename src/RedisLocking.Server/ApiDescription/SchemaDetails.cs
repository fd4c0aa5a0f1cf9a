using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Transactions;

namespace RedisLocking.Server.ApiDescription;

/// <summary>Describes the types of requests and responses, where the framework misses information.</summary>
internal static class SchemaDetails
{
    /// <summary>Whether a type has its own converter and is described inline, because it is short.</summary>
    public static bool IsSimple(Type type) => Of(type) is not null;

    public static Task Add(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        var type = context.JsonTypeInfo.Type;
        if (Of(type) is { } simple)
            Become(schema, simple, isNullable: context.JsonPropertyInfo?.IsGetNullable ?? false);
        if (context.JsonPropertyInfo is { AttributeProvider: { } property })
            DescribeProperty(schema, property);
        foreach (var one in context.JsonPropertyInfo is null ? context.JsonTypeInfo.Properties : [])
        {
            // The property is left out if it has no value, so it is never null.
            if (one.AttributeProvider?.GetCustomAttributes(typeof(JsonIgnoreAttribute), inherit: true) is [JsonIgnoreAttribute { Condition: JsonIgnoreCondition.WhenWritingNull }])
                schema.Required?.Remove(one.Name);
        }

        if (type == typeof(ProblemDetails))
            DescribeProblem(schema);
        if (type.BaseType == typeof(OperationAnswer) && schema.Properties?["op"] is OpenApiSchema op)
        {
            op.Description = "Which operation it was.";
            schema.Required?.Add("op"); // The serializer always writes it.
        }


        return Task.CompletedTask;
    }

    private static OpenApiSchema? Of(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(LeaseHandle))
            return new OpenApiSchema { Type = JsonSchemaType.String, Description = "The handle of the lease. It is a secret, because it gives access to the lease." };
        if (type == typeof(FencingToken))
            return new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int64", Minimum = "1", Description = "A fencing token: greater than those of all earlier grants of the lock." };
        return type == typeof(StoredJson) || type == typeof(JsonElement) ? new OpenApiSchema { Description = "Any JSON." } : null;
    }

    private static void Become(OpenApiSchema schema, OpenApiSchema simple, bool isNullable)
    {
        schema.Type = simple.Type is { } type && isNullable ? type | JsonSchemaType.Null : simple.Type;
        (schema.Format, schema.Minimum, schema.Pattern) = (simple.Format, simple.Minimum, null);
        schema.Description ??= simple.Description;
    }

    private static void DescribeProperty(OpenApiSchema schema, ICustomAttributeProvider property)
    {
        if (property.GetCustomAttributes(typeof(AllowedValuesAttribute), inherit: true) is [AllowedValuesAttribute allowed])
            (schema.Items as OpenApiSchema ?? schema).Enum = [.. allowed.Values.Select(value => (JsonNode)JsonValue.Create((string)value!))];
        if (property.GetCustomAttributes(typeof(JsonIgnoreAttribute), inherit: true) is [JsonIgnoreAttribute { Condition: JsonIgnoreCondition.WhenWritingNull }])
            schema.Type &= ~JsonSchemaType.Null;
    }

    /// <summary>Describes problems. Programs use the type, and some problems have more properties.</summary>
    private static void DescribeProblem(OpenApiSchema schema)
    {
        schema.Description = "What went wrong (RFC 9457).";
        schema.Properties ??= new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal);
        schema.Properties["type"] = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Description = "What happened, for programs. Later versions may add types. For an unknown type, use the status.",
            Enum = [.. ProblemCodes.All().Select(code => (JsonNode)JsonValue.Create(ProblemCodes.TypeOf(code)))],
        };
        schema.Properties["title"] = Text("What happened, for people.");
        schema.Properties["status"] = new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int32", Description = "The status of the answer." };
        schema.Properties["detail"] = Text("What to do about it.");
        schema.Properties["traceId"] = Text("The trace of the request.");
        schema.Properties.Remove("instance"); // No response has it.
        schema.Properties["version"] = Number("The version that the value has, where the type is stale. 0: there is no value.");
        schema.Properties["oldestRevision"] = Number("Where the history begins, where the type is compacted.");
        schema.Properties["left"] = Number("How many numbers the sequence has left, where the type is exhausted.");
        schema.Properties["maxWait"] = new OpenApiSchema { Type = JsonSchemaType.Number, Format = "double", Description = "The longest wait that the service allows, in seconds, where the wait was longer." };
        schema.Required = new HashSet<string>(StringComparer.Ordinal) { "type", "title", "status" };
    }

    private static OpenApiSchema Text(string description) => new() { Type = JsonSchemaType.String, Description = description };

    private static OpenApiSchema Number(string description) => new() { Type = JsonSchemaType.Integer, Format = "int64", Description = description };
}

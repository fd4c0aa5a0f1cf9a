using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Transactions;

namespace RedisLocking.Server.ApiDescription;

/// <summary>Adds the information that ASP.NET Core can't infer to the schemas of requests and responses.</summary>
internal static class SchemaDetails
{
    /// <summary>Determines whether a type has a custom JSON converter. Its schema is short, so it's inlined.</summary>
    public static bool IsInlined(Type type) => FindInlineSchema(type) is not null;

    public static Task Add(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        var type = context.JsonTypeInfo.Type;
        if (FindInlineSchema(type) is { } inlineSchema)
            ApplyInlineSchema(schema, inlineSchema, isNullable: context.JsonPropertyInfo?.IsGetNullable ?? false);
        if (context.JsonPropertyInfo is { AttributeProvider: { } property })
            DescribeProperty(schema, property);
        if (context.JsonPropertyInfo is null)
            MakeOmittablePropertiesOptional(schema, context.JsonTypeInfo);

        if (type == typeof(ProblemDetails))
            DescribeProblem(schema);
        if (type.BaseType == typeof(OperationAnswer) && schema.Properties?["op"] is OpenApiSchema op)
        {
            op.Description = "The type of the operation.";
            schema.Required?.Add("op"); // The serializer always writes it.
        }

        return Task.CompletedTask;
    }

    // A property that is omitted when it's null can't be required.
    private static void MakeOmittablePropertiesOptional(OpenApiSchema schema, JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            if (IsOmittedWhenNull(property.AttributeProvider))
                schema.Required?.Remove(property.Name);
        }
    }

    private static OpenApiSchema? FindInlineSchema(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(LeaseHandle))
        {
            return new OpenApiSchema
            {
                Type = JsonSchemaType.String,
                Description = "The lease handle. Treat it as a secret, because it gives access to the lease.",
            };
        }

        if (type == typeof(FencingToken))
        {
            const string description = "A fencing token, which is greater than the tokens of all previous holders of the lock.";
            return new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int64", Minimum = "1", Description = description };
        }

        var isArbitraryJson = type == typeof(StoredJson) || type == typeof(JsonElement);
        return isArbitraryJson ? new OpenApiSchema { Description = "Any JSON." } : null;
    }

    private static void ApplyInlineSchema(OpenApiSchema schema, OpenApiSchema inlineSchema, bool isNullable)
    {
        schema.Type = inlineSchema.Type is { } type && isNullable ? type | JsonSchemaType.Null : inlineSchema.Type;
        schema.Format = inlineSchema.Format;
        schema.Minimum = inlineSchema.Minimum;
        schema.Pattern = null;
        schema.Description ??= inlineSchema.Description;
    }

    private static void DescribeProperty(OpenApiSchema schema, ICustomAttributeProvider property)
    {
        if (property.GetCustomAttributes(typeof(AllowedValuesAttribute), inherit: true) is [AllowedValuesAttribute allowed])
        {
            // For an array, the allowed values apply to its items.
            var valueSchema = schema.Items as OpenApiSchema ?? schema;
            valueSchema.Enum = [.. allowed.Values.Select(value => (JsonNode)JsonValue.Create((string)value!))];
        }

        if (IsOmittedWhenNull(property))
            schema.Type &= ~JsonSchemaType.Null;
    }

    private static bool IsOmittedWhenNull(ICustomAttributeProvider? property)
    {
        var attributes = property?.GetCustomAttributes(typeof(JsonIgnoreAttribute), inherit: true);
        return attributes is [JsonIgnoreAttribute { Condition: JsonIgnoreCondition.WhenWritingNull }];
    }

    /// <summary>Describes the problem details schema: the values of <c>type</c>, and the extension properties of some problem types.</summary>
    private static void DescribeProblem(OpenApiSchema schema)
    {
        schema.Description = "The details of an error (RFC 9457).";
        schema.Properties ??= new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal);
        schema.Properties["type"] = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Description = "The machine-readable error type. Later versions might add types. For an unknown type, use the status code.",
            Enum = [.. ProblemCodes.GetAll().Select(code => (JsonNode)JsonValue.Create(ProblemCodes.GetTypeUri(code)))],
        };
        schema.Properties["title"] = CreateStringSchema("A human-readable summary of the error.");
        schema.Properties["status"] = new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int32", Description = "The HTTP status code." };
        schema.Properties["detail"] = CreateStringSchema("An explanation of the error and how to fix it.");
        schema.Properties["traceId"] = CreateStringSchema("The trace ID of the request.");
        schema.Properties.Remove("instance"); // The service never returns it.
        schema.Properties["version"] = CreateIntegerSchema("For the type stale: the current version of the value, or 0 if the value doesn't exist.");
        schema.Properties["oldestRevision"] = CreateIntegerSchema("For the type compacted: the oldest revision in the history.");
        schema.Properties["left"] = CreateIntegerSchema("For the type exhausted: the count of remaining numbers in the sequence.");
        schema.Properties["maxWait"] = new OpenApiSchema
        {
            Type = JsonSchemaType.Number,
            Format = "double",
            Description = "If the requested wait was too long: the maximum wait that the service allows, in seconds.",
        };
        schema.Required = new HashSet<string>(StringComparer.Ordinal) { "type", "title", "status" };
    }

    private static OpenApiSchema CreateStringSchema(string description) => new() { Type = JsonSchemaType.String, Description = description };

    private static OpenApiSchema CreateIntegerSchema(string description) =>
        new() { Type = JsonSchemaType.Integer, Format = "int64", Description = description };
}

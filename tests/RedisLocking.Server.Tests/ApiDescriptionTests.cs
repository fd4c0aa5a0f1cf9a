using System.Text.Json;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests;

/// <summary>Tests the OpenAPI document.</summary>
[Tier.Unit]
public sealed class ApiDescriptionTests
{
    [Fact]
    public async Task OpenAPI_document_lists_every_path_with_its_parameters_and_responses()
    {
        await using var service = await TestService.StartAsync();

        var document = (await service.Http.GetAsync("/openapi/v1.json")).Json;

        document.GetProperty("paths").EnumerateObject().Select(path => path.Name).Order().ShouldBe(
        [
            "/healthz", "/readyz", "/v1/changes", "/v1/contention", "/v1/elections/{name}", "/v1/events", "/v1/history/{name}",
            "/v1/job-retries/{name}", "/v1/job-runs/{name}", "/v1/jobs", "/v1/jobs/{name}",
            "/v1/kv", "/v1/kv/{key}", "/v1/leases/{lease}", "/v1/leases/{lease}/job/begin", "/v1/leases/{lease}/job/cancel",
            "/v1/leases/{lease}/job/complete", "/v1/leases/{lease}/value", "/v1/locks", "/v1/locks/{name}", "/v1/overview", "/v1/request",
            "/v1/sequences/{name}", "/v1/service", "/v1/waits",
        ]);
        GetParameters(document, "/v1/locks/{name}", "post").ShouldBe(["name", "Idempotency-Key", "RedisLocking-Name"]);
        GetResponses(document, "/v1/locks/{name}", "post").ShouldBe(["201", "400", "401", "403", "409", "410", "413", "415", "422", "429", "503"]);
        GetParameters(document, "/v1/elections/{name}", "post").ShouldBe(["name", "Idempotency-Key", "RedisLocking-Name"]);
        GetParameters(document, "/v1/elections/{name}", "get").ShouldBe(["name", "RedisLocking-Name"]);
        GetParameters(document, "/v1/leases/{lease}/value", "put").ShouldBe(["lease"]);
        GetResponses(document, "/v1/elections/{name}", "post").ShouldBe(["201", "400", "401", "403", "409", "410", "413", "415", "422", "429", "503"]);
        GetResponses(document, "/v1/elections/{name}", "get").ShouldBe(["200", "400", "401", "403", "404", "429", "503"]);
        GetParameters(document, "/v1/kv/{key}", "put").ShouldBe(["key", "ttl", "If-Match", "If-None-Match", "RedisLocking-Lease", "RedisLocking-Name"]);
        GetParameters(document, "/v1/changes", "get").ShouldBe(["prefix", "group", "key", "after", "last", "size", "Last-Event-ID"]);
        GetParameters(document, "/v1/kv/{key}", "delete").ShouldBe(["key", "If-Match", "RedisLocking-Name"]);
        GetParameters(document, "/v1/kv/{key}", "get").ShouldBe(["key", "revision", "RedisLocking-Name"]);
        GetParameters(document, "/v1/sequences/{name}", "post").ShouldBe(["name", "minimum", "maximum", "cycle", "RedisLocking-Name"]);
        GetResponses(document, "/v1/kv/{key}", "put").ShouldBe(["201", "204", "400", "401", "403", "410", "412", "413", "415", "428", "429", "503", "507"]);
        GetResponses(document, "/v1/waits", "get").ShouldBe(["200", "401", "403", "429", "503"]);
        GetResponses(document, "/v1/kv", "post").ShouldBe(["200", "400", "401", "403", "409", "410", "413", "415", "422", "429", "503", "507"]);
        document.GetProperty("components").GetProperty("securitySchemes").GetProperty("ApiKey").GetProperty("scheme").GetString().ShouldBe("bearer");
    }

    [Fact]
    public async Task OpenAPI_document_keeps_the_released_names_of_operations_schemas_and_properties()
    {
        await using var service = await TestService.StartAsync();

        var document = (await service.Http.GetAsync("/openapi/v1.json")).Json;

        var operations =
            from path in document.GetProperty("paths").EnumerateObject()
            from method in path.Value.EnumerateObject()
            select $"{method.Name} {path.Name} {method.Value.GetProperty("operationId")}";
        var schemas = document.GetProperty("components").GetProperty("schemas").EnumerateObject().ToList();
        var properties =
            from schema in schemas
            where schema.Value.TryGetProperty("properties", out _)
            from property in schema.Value.GetProperty("properties").EnumerateObject()
            select $"{schema.Name}.{property.Name}";
        string[] names = [.. operations, .. schemas.Select(schema => schema.Name), .. properties];
        ReleasedNames.AssertAllExist("tests/RedisLocking.Server.Tests/openapi-names.txt", names);
    }

    [Fact]
    public async Task OpenAPI_operations_have_unique_IDs_described_parameters_and_response_headers()
    {
        await using var service = await TestService.StartAsync();

        var document = (await service.Http.GetAsync("/openapi/v1.json")).Json;

        var operations = document.GetProperty("paths")
            .EnumerateObject()
            .SelectMany(path => path.Value.EnumerateObject().Select(method => (Name: $"{method.Name} {path.Name}", method.Value)))
            .ToList();
        operations.Where(operation => !operation.Value.TryGetProperty("operationId", out _)).Select(operation => operation.Name).ShouldBeEmpty();
        operations.Select(operation => operation.Value.GetProperty("operationId").GetString()).ShouldBeUnique();
        var undescribedParameters =
            from operation in operations
            where operation.Value.TryGetProperty("parameters", out _)
            from parameter in operation.Value.GetProperty("parameters").EnumerateArray()
            where !parameter.TryGetProperty("description", out _)
            select $"{operation.Name}: {parameter}";
        undescribedParameters.ShouldBeEmpty();

        var responsesWithoutRetryAfter =
            from operation in operations
            from response in operation.Value.GetProperty("responses").EnumerateObject()
            where response.Name is "429" or "503"
            where response.Value.TryGetProperty("content", out var content) && content.TryGetProperty("application/problem+json", out _)
            where !response.Value.GetProperty("headers").TryGetProperty("Retry-After", out _)
            select response;
        responsesWithoutRetryAfter.ShouldBeEmpty();
        document.GetProperty("paths")
            .GetProperty("/v1/kv/{key}").GetProperty("get").GetProperty("responses").GetProperty("200").GetProperty("headers")
            .TryGetProperty("ETag", out _)
            .ShouldBeTrue();
    }

    [Fact]
    public async Task OpenAPI_schema_fields_have_a_type_and_a_description()
    {
        await using var service = await TestService.StartAsync();

        var schemas = (await service.Http.GetAsync("/openapi/v1.json")).Json.GetProperty("components").GetProperty("schemas");

        var fields = (
            from schema in schemas.EnumerateObject()
            where schema.Value.TryGetProperty("properties", out _)
            from property in schema.Value.GetProperty("properties").EnumerateObject()
            select (Name: $"{schema.Name}.{property.Name}", Schema: property.Value)).ToList();

        // Confirm that the fields were found, because the next checks would pass with an empty list.
        fields.Count.ShouldBeGreaterThan(60);
        fields.Where(field => !HasDescription(field.Schema)).Select(field => field.Name).ShouldBeEmpty();
        fields.Where(field => AllowsStringAndInteger(field.Schema)).Select(field => field.Name).ShouldBeEmpty();
        string GetFieldSchema(string schema, string name) => schemas.GetProperty(schema).GetProperty("properties").GetProperty(name).ToString();
        GetFieldSchema("LeaseAnswer", "lease").ShouldContain("\"type\": \"string\"");
        GetFieldSchema("LeaseAnswer", "token").ShouldContain("\"type\": \"integer\"");
        GetFieldSchema("AcquireRequest", "mode").ShouldContain("\"exclusive\"");
        GetFieldSchema("AcquireRequest", "permits").ShouldContain("\"maximum\": 1000000");
        GetFieldSchema("ProblemDetails", "type").ShouldContain("urn:redislocking:problem:conflict");
        GetFieldSchema("ProblemDetails", "maxWait").ShouldContain("\"type\": \"number\"");
    }

    private static bool HasDescription(JsonElement schema) => schema.ToString().Contains("\"description\"", StringComparison.Ordinal);

    private static bool AllowsStringAndInteger(JsonElement schema)
    {
        if (!schema.TryGetProperty("type", out var type))
            return false;

        var typeNames = type.ToString();
        return typeNames.Contains("string", StringComparison.Ordinal) && typeNames.Contains("integer", StringComparison.Ordinal);
    }

    private static IEnumerable<string?> GetParameters(JsonElement document, string path, string method) =>
        document.GetProperty("paths")
            .GetProperty(path).GetProperty(method).GetProperty("parameters").EnumerateArray()
            .Select(parameter => parameter.GetProperty("name").GetString());

    private static IEnumerable<string> GetResponses(JsonElement document, string path, string method) =>
        document.GetProperty("paths")
            .GetProperty(path).GetProperty(method).GetProperty("responses").EnumerateObject()
            .Select(response => response.Name)
            .Order();
}

using System.Text.Json.Nodes;
using RedisLocking.Outage.Tests.Oracle;
using static RedisLocking.Outage.Tests.Oracle.StepKind;

namespace RedisLocking.Outage.Tests.Operations;

/// <summary>Contains the operations that call the routes of the lock service.</summary>
internal static class ServiceOperations
{
    private const string Occurrence = """{"occurrence": "2025-01-31T03:00:00Z"}""";

    // The properties of a response that are the same in every run.
    private static readonly string[] ComparedProperties = ["name", "value", "attempt", "outcome", "succeeded", "first", "count"];

    private static readonly (string, string) AcquireKey = ("Idempotency-Key", Guid.NewGuid().ToString());
    private static readonly (string, string) ReleaseKey = ("Idempotency-Key", Guid.NewGuid().ToString());

    public static TestedOperation[] All { get; } =
    [
        Create("service lock", UseLockAsync),
        Create("service lock with idempotency keys", UseIdempotencyKeysAsync),
        Create("service withdrawal", WithdrawAsync),
        Create("service election", LeadAsync),
        Create("service job", RunJobAsync),
        Create("service values", UseValuesAsync),
    ];

    private static TestedOperation Create(string name, Func<Trial, Task> run) => new(name, run) { UsesService = true, HasDetachedLease = true };

    private static async Task UseLockAsync(Trial trial)
    {
        var lease = await AcquireAsync(trial, "locks/order");
        await SendAsync(trial, "GET", "locks/order");
        await SendAsync(trial, "GET", lease);
        await SendAsync(trial, "PUT", lease);
        await SendAsync(trial, "DELETE", lease, kind: Release);
    }

    private static async Task UseIdempotencyKeysAsync(Trial trial)
    {
        var lease = await AcquireAsync(trial, "locks/order", """{"permits": 2}""", AcquireKey);
        var replayed = await AcquireAsync(trial, "locks/order", """{"permits": 2}""", AcquireKey);
        replayed.ShouldBe(lease);
        await SendAsync(trial, "DELETE", lease, header: ReleaseKey, kind: Release);
    }

    private static async Task WithdrawAsync(Trial trial)
    {
        await AcquireAsync(trial, "locks/order", header: AcquireKey);
        await SendAsync(trial, "DELETE", "request", header: AcquireKey, kind: Release);
    }

    private static async Task LeadAsync(Trial trial)
    {
        var lease = await AcquireAsync(trial, "elections/order", """{"value": "first"}""");
        await SendAsync(trial, "PUT", $"{lease}/value", """{"value": "second"}""");
        await SendAsync(trial, "GET", "elections/order");
        await SendAsync(trial, "DELETE", lease, kind: Release);
    }

    private static async Task RunJobAsync(Trial trial)
    {
        var lease = await AcquireAsync(trial, "locks/order");
        await SendAsync(trial, "POST", $"{lease}/job/begin", Occurrence);
        await SendAsync(trial, "POST", $"{lease}/job/complete", Occurrence);
        await SendAsync(trial, "GET", "jobs/order");
        await SendAsync(trial, "DELETE", "locks/order", kind: StepKind.ForcedRelease);
    }

    private static async Task UseValuesAsync(Trial trial)
    {
        await SendAsync(trial, "PUT", "changes", """{"maxAge": "1h"}""");
        await SendAsync(trial, "PUT", "kv/stock", "3", ("If-None-Match", "*"));
        await SendAsync(trial, "POST", "kv", """{"then": [{"op": "next", "key": "invoice"}]}""");
        await SendAsync(trial, "POST", "sequences/invoice", """{"count": 10}""");
        await SendAsync(trial, "GET", "kv?prefix=stock");
        await SendAsync(trial, "DELETE", "kv/stock", header: ("If-Match", "*"));
    }

    /// <summary>Acquires a lease, and returns its path.</summary>
    private static async Task<string> AcquireAsync(Trial trial, string path, string? json = null, (string, string)? header = null)
    {
        var body = await SendAsync(trial, "POST", path, json, header);
        return $"leases/{JsonNode.Parse(body)!["lease"]}";
    }

    private static async Task<string> SendAsync(
        Trial trial, string method, string path, string? json = null, (string, string)? header = null, StepKind kind = Immediate)
    {
        var resource = path.Split('/')[0];
        var (status, body) = await trial.StepAsync($"{method} {resource}", kind, () => trial.SendAsync(method, $"/v1/{path}", json, header), Describe);
        status.ShouldBeLessThan(300, body);
        return body;
    }

    private static string Describe((int Status, string Body) response)
    {
        var body = response.Body.Length == 0 ? null : JsonNode.Parse(response.Body);
        var values = ComparedProperties.Select(property => body?[property]).OfType<JsonNode>();
        return $"{response.Status} {string.Join(' ', values)}".TrimEnd();
    }
}

using System.Net;
using static RedisLocking.AspNetCore.Tests.Idempotency.CallerApp;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Sends generated histories of requests and retries from callers whose keys collide, and checks who receives each response.</summary>
[Tier.Unit]
public sealed class GeneratedCallerTests
{
    private const int Operations = 40;
    private const int Requests = 200;

    // The ways in which an application can distinguish its callers. {0} is the user, and {1} is the tenant.
    private static readonly string[][] Identities =
    [
        [$"{SignIn}sub={{0}};tenant_id={{1}}"],
        [$"{SignIn}sub={{0}}", "X-Tenant: {1}"],
        [$"{SignIn}sub={{0}}", "Host: {1}.shop.test"],
        [$"{SignIn}sub={{0}}", "X-Forwarded-Host: {1}.shop.test"],
        [$"{SignIn}sub={{0}}", "X-Branch: {1}"],
        ["X-Api-Key: {0}", "Host: {1}.shop.test"],
        ["Authorization: Bearer {0}-{1}"],
        ["X-MS-CLIENT-PRINCIPAL-ID: {0}", "X-Region: {1}"],
        ["X-Forwarded-User: {0}", "__tenant__: {1}"],
        ["Cookie: guest={0}; shop={1}"],
    ];

    private static readonly string[] AttemptHeaders = ["traceparent", "X-Request-Id", "X-Forwarded-For", "X-Retry-Count", "User-Agent"];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 30)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task No_caller_receives_the_response_of_another_and_no_retry_runs_twice(int seed)
    {
        var random = new Random(seed);
        var identity = Identities[seed % Identities.Length];
        var operations = Enumerable.Range(0, Operations).Select(_ => CreateOperation(random)).ToArray();
        var ownerByResponse = new Dictionary<string, Operation>();
        var firstResponses = new Dictionary<Operation, (string Text, bool HadSignature)>();
        var rejections = 0;
        await using var app = await StartAsync();

        for (var count = 0; count < Requests; count++)
        {
            var operation = operations[random.Next(operations.Length)];

            // Without a compared credential, the library can reject a retry because of its signature, but must not run that retry.
            var hasSignature = random.Next(4) == 0;
            using var response = await app.OrderAsync(operation.Key, CreateHeaders(random, identity, operation, hasSignature));
            var hasRun = firstResponses.TryGetValue(operation, out var first);
            if (response.StatusCode is HttpStatusCode.UnprocessableEntity)
            {
                var isKeyTaken = firstResponses.Keys.Any(other => other.Key == operation.Key);
                var hasCause = hasRun ? hasSignature || first.HadSignature : isKeyTaken;
                (hasCause && !operation.HasRandomKey).ShouldBeTrue($"{operation} must not be rejected");
                rejections++;
                continue;
            }

            response.StatusCode.ShouldBe(HttpStatusCode.OK);
            var text = await response.Content.ReadAsStringAsync();
            ownerByResponse.TryAdd(text, operation);
            ownerByResponse[text].ShouldBe(operation, "a response reaches only its own caller");
            firstResponses.TryAdd(operation, (text, hasSignature));
            firstResponses[operation].Text.ShouldBe(text, "a retry doesn't run again");
        }

        rejections.ShouldBePositive("the history must contain colliding keys");
    }

    private static Operation CreateOperation(Random random)
    {
        var hasRandomKey = random.Next(3) == 0;
        var key = hasRandomKey ? $"{random.Next():x8}-0000-4000-8000-0000{random.Next():x8}" : $"order-{random.Next(4)}";
        return new Operation($"user{random.Next(3)}", $"tenant{random.Next(3)}", key, hasRandomKey);
    }

    private static string[] CreateHeaders(Random random, string[] identity, Operation operation, bool hasSignature)
    {
        var identifying = identity.Select(header => header
            .Replace("{0}", operation.User, StringComparison.Ordinal)
            .Replace("{1}", operation.Tenant, StringComparison.Ordinal));
        var changingNames = AttemptHeaders.Where(_ => random.Next(2) == 0).ToList();
        if (hasSignature)
            changingNames.Add("X-Signature");

        string[] headers = [.. identifying, .. changingNames.Select(name => $"{name}: {random.Next()}")];
        random.Shuffle(headers);
        return headers;
    }

    private sealed record Operation(string User, string Tenant, string Key, bool HasRandomKey);
}

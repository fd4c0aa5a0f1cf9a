using RedisLocking.Outage.Tests.Oracle;

namespace RedisLocking.Outage.Tests.Operations;

/// <summary>Contains the operations that call locked and idempotent endpoints.</summary>
internal static class RequestOperations
{
    public static TestedOperation[] All { get; } =
    [
        new("[Locked]", trial => PostAsync(trial, "/locked", StepKind.Immediate)) { IsAlwaysSampled = true },
        new("[Locked] with a wait", trial => PostAsync(trial, "/waiting", StepKind.Guaranteed)),
        new("[Idempotent]", trial => PostTwiceAsync(trial, "/idempotent", StepKind.Guaranteed)) { IsAlwaysSampled = true },
        new("[Idempotent, Locked]", trial => PostTwiceAsync(trial, "/idempotent-locked", StepKind.Immediate)),
        new("AtMostOnce", trial => PostTwiceAsync(trial, "/at-most-once", StepKind.Guaranteed)),
        new("MediatR", trial => PostAsync(trial, "/mediatr", StepKind.Immediate)),
    ];

    private static async Task PostTwiceAsync(Trial trial, string path, StepKind kind)
    {
        await PostAsync(trial, path, kind);

        // The duplicate can receive 503 if the outage starts after it has acquired the key, but before it has read the stored response.
        await PostAsync(trial, path, StepKind.Retried);
    }

    private static async Task PostAsync(Trial trial, string path, StepKind kind) =>
        await trial.StepAsync("POST", kind, () => trial.SendAsync("POST", path, header: ("Idempotency-Key", "payment-1")), response => $"{response}");
}

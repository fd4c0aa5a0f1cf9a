namespace RedisLocking.Core.Attributes.Policies;

/// <summary>What a request does with a value that is missing or unusual.</summary>
/// <param name="WhenMissing">From the policy.</param>
/// <param name="AcceptsAny">See <see cref="LockPolicies.AcceptAnyValue"/>.</param>
internal readonly record struct ValueRules(WhenValueIsMissing WhenMissing, bool AcceptsAny = false)
{
    /// <summary>Whether a request that names no lock is left to the application's binder and validation.</summary>
    public bool RefusesNothing => AcceptsAny && WhenMissing is WhenValueIsMissing.Proceed;

    public LockName Format(LockTemplate template, string?[] texts) => AcceptsAny ? template.FormatAnyValue(texts) : template.Format(texts);
}

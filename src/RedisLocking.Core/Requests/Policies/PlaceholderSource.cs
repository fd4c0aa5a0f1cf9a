namespace RedisLocking.Core.Requests.Policies;

/// <summary>
/// The location in an HTTP request that a placeholder reads, such as <c>header</c> in <c>{header:Tenant}</c>. Each member needs a row in
/// <see cref="PlaceholderSources"/>. The switch expressions over this type have no default arm, so the compiler reports those that lack a member.
/// </summary>
internal enum PlaceholderSource
{
    Route,
    Query,
    Header,
    Cookie,
    Claim,
    Value,
    Form,
    Body,
}

namespace RedisLocking.Outage.Tests.Faults;

/// <summary>Specifies what happens at one Redis call. Redis keeps its data in every case.</summary>
internal enum Fault
{
    /// <summary>All connections are reset before Redis receives the call. New connections work immediately.</summary>
    ResetBefore,

    /// <summary>All connections are reset after Redis has run the call, and the reply is lost. New connections work immediately.</summary>
    ResetAfter,

    /// <summary>Redis runs the call, but the open connections never respond again. New connections respond after the outage.</summary>
    Silence,

    /// <summary>This call and all others are rejected with <c>READONLY</c> during the outage.</summary>
    ReadOnly,

    /// <summary>This call and all others are rejected with <c>LOADING</c> during the outage.</summary>
    Loading,
}

using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.Benchmarks.Requests;

/// <summary>One action in three forms, because the attribute of IdempotentAPI works only on controllers.</summary>
[Route("[action]/{id}")]
public sealed class ActionsController : ControllerBase
{
    /// <summary>Without an attribute.</summary>
    [HttpPost]
    public IActionResult Bare() => Answer();

    /// <summary>With the attribute of RedisLocking.</summary>
    [HttpPost]
    [Idempotent]
    public IActionResult Ours() => Answer();

    /// <summary>With that of IdempotentAPI.</summary>
    [HttpPost]
    [IdempotentAPI.Filters.Idempotent(UseIdempotencyOption = true)]
    public IActionResult Peer() => Answer();

    private OkObjectResult Answer() => Ok(new { Done = true });
}

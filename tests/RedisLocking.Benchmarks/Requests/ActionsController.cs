using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.Benchmarks.Requests;

/// <summary>Provides three variants of one action. The comparison uses a controller because IdempotentAPI's attribute works only on controllers.</summary>
[Route("[action]/{id}")]
public sealed class ActionsController : ControllerBase
{
    /// <summary>Handles a request without idempotency.</summary>
    [HttpPost]
    public IActionResult Bare() => CreateResponse();

    /// <summary>Handles a request with RedisLocking's attribute.</summary>
    [HttpPost]
    [Idempotent]
    public IActionResult Ours() => CreateResponse();

    /// <summary>Handles a request with IdempotentAPI's attribute.</summary>
    [HttpPost]
    [IdempotentAPI.Filters.Idempotent(UseIdempotencyOption = true)]
    public IActionResult Peer() => CreateResponse();

    private OkObjectResult CreateResponse() => Ok(new { Done = true });
}

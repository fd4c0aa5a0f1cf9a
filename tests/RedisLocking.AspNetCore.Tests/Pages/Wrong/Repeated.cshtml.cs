using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages.Wrong;

/// <summary>An invalid page: <c>[Idempotent]</c> has no effect on a handler method.</summary>
public sealed class RepeatedModel : PageModel
{
    [Idempotent]
    public void OnPost() => ViewData.Clear();
}

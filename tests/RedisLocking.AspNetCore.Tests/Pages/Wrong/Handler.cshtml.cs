using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages.Wrong;

#pragma warning disable RL0006, RL0007 // The startup check must also report this error.

/// <summary>An invalid page: <c>[DisableLocking]</c> has no effect on a handler method.</summary>
[Locked("page")]
public sealed class HandlerModel : PageModel
{
    [DisableLocking]
    public void OnGet() => ViewData.Clear();

    public void OnPost() => ViewData.Clear();
}

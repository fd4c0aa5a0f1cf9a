using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>A page whose lock name requires the form, so only POST requests acquire the lock.</summary>
[Locked("team:{form:team}")]
public sealed class TeamModel(ILockLeaseAccessor held) : PageModel
{
    public string? Joined { get; private set; }

    public void OnGet() => Joined = held.Lease is null ? "nothing yet" : "locked";

    public void OnPost(string team) => Joined = $"{team} under {held.Lease?.Name}";
}

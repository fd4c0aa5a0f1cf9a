using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>A page that acquires its lock only for POST requests.</summary>
[Locked("edit:{id}", Methods = ["POST"])]
[IgnoreAntiforgeryToken]
public sealed class EditModel : PageModel
{
    public string Text { get; private set; } = "";

    public void OnGet() => Text = "shown";

    public void OnPost() => Text = "saved";
}

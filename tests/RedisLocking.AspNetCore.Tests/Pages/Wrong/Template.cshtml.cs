using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages.Wrong;

/// <summary>An invalid page: its template refers to a route parameter that doesn't exist.</summary>
[Locked("page:{route:id}")]
public sealed class TemplateModel : PageModel;
